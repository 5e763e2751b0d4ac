package estate

import (
	"fmt"
	"slices"
)

// Limits of volumes: Scaleway's (whole GB from 1 GB to 10 TB, two speeds) and Talos's. Its
// image is a little over 4 GB, and its health check needs 6 GiB of system disk, or about 4
// GiB of a separate EPHEMERAL volume.
const (
	smallestRoot      = 7 * GB // holds everything
	smallestBareRoot  = 5 * GB // EPHEMERAL is on a volume of its own
	smallestEphemeral = 5 * GB
	largestVolume     = 10 * TB
)

var volumeIOPS = []int{5000, 15000}

// The least memory that Talos's health check accepts, with an allowance for what a machine
// does not show.
const (
	controlPlaneMemory = 1848 * MiB
	workerMemory       = 1024 * MiB
)

// maxNodes only avoids absurd numbers. A Private Network has room for far fewer.
const maxNodes = 500

// reservedPools are taken: control plane nodes are called NAME-cp-1, and the others are
// groups of nodes in talos.patches and in the plan.
var reservedPools = []string{"cp", ControlPlanePool, "controlplane", "workers", "all"}

func (s *source) validateControlPlane(e *Estate) {
	cp := &e.ControlPlane
	switch {
	case cp.Count < 1 || cp.Count > 7:
		s.refuse("controlPlane.count", fmt.Sprintf("is %d", cp.Count), "a cluster has 1, 3, 5 or 7 control plane nodes", "write 3")
	case cp.Count%2 == 0:
		s.refuse("controlPlane.count", fmt.Sprintf("is %d, an even number", cp.Count),
			fmt.Sprintf("etcd survives the loss of %d of %d members, no more than with %d", (cp.Count-1)/2, cp.Count, cp.Count-1),
			fmt.Sprintf("write %d or %d", cp.Count-1, cp.Count+1))
	}
	s.validateNodeZones("controlPlane.zones", cp.Zones, e.Scaleway.Region)
	s.validateLostZones(e)
	s.validateType("controlPlane.type", cp.Type, RoleControlPlane)
	s.validateDisks("controlPlane", cp.Disk, cp.Ephemeral)
	s.validateLabels("controlPlane.labels", cp.Labels, false)
	s.validateQuotaFits(e)
}

func (s *source) validatePools(e *Estate) {
	sameNames(s, "pools", e.Pools, func(p Pool) string { return p.Name }, "nodes are named after their pool", "choose another name")
	for i := range e.Pools {
		p, path := &e.Pools[i], indexed("pools", i)
		s.validatePoolName(path+".name", e.Name, p)
		s.between(path+".count", p.Count, 0, maxNodes, fmt.Sprintf("a pool has 0 to %d nodes", maxNodes), "write a number in that range")
		s.validateMaxCount(path+".maxCount", e, p)
		s.validateNodeZones(path+".zones", p.Zones, e.Scaleway.Region)
		s.between(path+".maxUnavailable", p.MaxUnavailable, 1, maxNodes, "nodes could not reboot otherwise, and a pool has at most "+fmt.Sprint(maxNodes),
			"write 1 to reboot one node at a time")
		if IsMetal(p.Type) {
			s.validateMetal(path, p)
		} else {
			s.validateInstances(path, p)
		}
		s.validateLabels(path+".labels", p.Labels, true)
		s.validateTaints(path+".taints", p.Taints)
		s.validatePoolExtensions(path+".extensions", e, p)
	}
	s.validateNodeNames(e)
}

func (s *source) validateInstances(path string, p *Pool) {
	s.validateType(path+".type", p.Type, RoleWorker)
	s.validateDisks(path, p.Disk, p.Ephemeral)
	if p.Metal != nil {
		s.refuse(path+".metal", "does not fit the type "+quoted(p.Type), "it is for servers of Elastic Metal, whose types start with "+metalPrefix,
			"remove it, or choose such a type")
	}
}

func (s *source) validatePoolName(path, estate string, p *Pool) {
	longest := fmt.Sprintf("%s-%s-%d", estate, p.Name, max(p.most(), 1))
	switch {
	case p.Name == "":
	case !dnsLabel.MatchString(p.Name):
		s.refuse(path, quoted(p.Name)+" cannot be a pool's name", "it becomes part of its nodes' host names", labelHint)
	case slices.Contains(reservedPools, p.Name):
		s.refuse(path, fmt.Sprintf("%q is reserved", p.Name), "it names a group of nodes that always exists",
			"choose another name, such as system")
	case len(longest) > 63 && !s.silenced("name"):
		s.refuse(path, fmt.Sprintf("makes node names of %d characters", len(longest)), "a host name has at most 63: "+longest,
			"shorten the pool's name")
	}
}

// validateType checks an Instance type for nodes with block storage.
func (s *source) validateType(path, name string, role Role) {
	if name == "" {
		return
	}
	t, ok := LookupInstanceType(name)
	switch {
	case IsMetal(name):
		s.refuse(path, name+" is a type of Elastic Metal", "this version of bastide uses it for workers only", "choose an Instance type, such as PLAY2-NANO")
	case ok:
		if what, why, hint := t.Unfit(role); why != "" {
			s.refuse(path, what, why, hint)
		}
	case !instanceType.MatchString(name):
		s.refuse(path, quoted(name)+" is not an Instance type", "their names look like PLAY2-NANO",
			suggest(name, instanceTypeNames(), "see: scw instance server-type list"))
	}
}

func (s *source) validateDisks(path string, root Disk, ephemeral *Disk) {
	smallest, why := smallestRoot, "the system disk of a Talos node is at least 6 GiB in all"
	if ephemeral != nil {
		smallest, why = smallestBareRoot, "the Talos image alone is more than 4 GB"
		s.validateDisk(path+".ephemeral", *ephemeral, smallestEphemeral, "Talos' health check needs about 4 GiB there")
	}
	s.validateDisk(path+".disk", root, smallest, why)
}

func (s *source) validateDisk(path string, d Disk, smallest Size, why string) {
	switch {
	case d.Size < smallest:
		s.refuse(path+".size", fmt.Sprintf("%s is too small", d.Size), why, fmt.Sprintf("write %s or more", smallest))
	case d.Size > largestVolume:
		s.refuse(path+".size", fmt.Sprintf("%s is too large", d.Size), "a volume at Scaleway has at most 10 TB", "write 10TB or less")
	}
	s.validateVolume(path, d.Size, d.IOPS)
}

// validateVolume checks the size and the speed that Scaleway sells. A size out of bounds
// has been refused already.
func (s *source) validateVolume(path string, size Size, iops int) {
	if size%GB != 0 {
		s.refuse(path+".size", size.String()+" is not a whole number of GB", "Scaleway sells volumes by the decimal gigabyte",
			fmt.Sprintf("write %dGB or %dGB", size/GB, size/GB+1))
	}
	if !slices.Contains(volumeIOPS, iops) {
		s.refuse(path+".iops", fmt.Sprintf("is %d", iops), "Scaleway sells only two speeds", "write 5000 or 15000")
	}
}
