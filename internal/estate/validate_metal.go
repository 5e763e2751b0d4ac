package estate

import (
	"fmt"
	"regexp"
	"strings"
)

// metalPrefix starts the types of Elastic Metal.
const metalPrefix = "EM-"

// metalTypes are the types that were seen. They come and go, so another one is no mistake: bastide asks
// Scaleway for the offer before it orders.
var metalTypes = strings.Fields(`
	EM-A116X-SSD EM-A215R-HDD EM-A315X-SSD EM-A410X-SSD EM-A610R-NVME EM-B111X-SATA EM-B112X-SSD EM-B211X-SATA
	EM-B212X-SSD EM-B220E-NVME EM-B311X-SATA EM-B312X-SSD EM-B320E-NVME EM-B420E-NVME EM-B520E-NVME EM-I120E-NVME
	EM-I210E-NVME EM-I215E-NVME EM-I220E-NVME EM-I226E-NVME EM-I320E-NVME EM-I420E-NVME EM-I520E-NVME EM-I525E-NVME
	EM-I620E-NVME EM-L101X-SATA EM-L105X-SATA EM-L110X-SATA EM-L220E-NVME EM-L420E-NVME EM-L620E-NVME`)

// largestMetalDisk is the largest disk of these types.
const largestMetalDisk = 12 * TB

// mostMetalDisks is more than any of them has.
const mostMetalDisks = 64

var (
	metalType  = regexp.MustCompile(`^EM-[A-Z0-9]+(-[A-Z0-9]+)*$`)
	diskPath   = regexp.MustCompile(`^/dev/(sd[a-z]{1,2}|nvme[0-9]{1,2}n[0-9]{1,2})$`)
	bandwidth  = regexp.MustCompile(`^[1-9][0-9]{0,3}[GM]bps$`)
	billings   = []string{"hourly", "monthly"}
	transports = []string{"sata", "sas", "nvme"}
)

// IsMetal reports whether a type is one of Elastic Metal.
func IsMetal(name string) bool { return strings.HasPrefix(name, metalPrefix) }

func (s *source) validateMetal(path string, p *Pool) {
	switch {
	case !metalType.MatchString(p.Type):
		s.refuse(path+".type", quoted(p.Type)+" is not a type of Elastic Metal", "they look like EM-A116X-SSD", "see: scw baremetal offer list")
	case strings.HasPrefix(p.Type, "EM-RV"):
		s.refuse(path+".type", p.Type+" is a RISC-V machine", "this version of bastide uses x86_64 images", "choose another type, such as EM-A116X-SSD")
	}
	for _, key := range []string{"disk", "ephemeral"} {
		if _, written := s.at[path+"."+key]; written {
			s.refuse(path+"."+key, "is a volume of block storage", "servers of Elastic Metal have disks of their own", fmt.Sprintf("remove it, or choose the disk with %s.metal.disk", path))
		}
	}
	if p.Metal == nil { // only in an estate that does not come from text
		return
	}
	disk := p.Metal.Disk
	if b := p.Metal.Bandwidth; b != "" && !bandwidth.MatchString(b) {
		s.refuse(path+".metal.bandwidth", quoted(b)+" is not a bandwidth", "it names an option of Scaleway",
			"write it like 1Gbps")
	}
	s.validateLocalVolumes(path+".metal.volumes", p.Metal.Volumes)
	s.oneOf(path+".metal.billing", p.Metal.Billing, billings, "Scaleway bills Elastic Metal by the hour or by the month")
	s.oneOf(path+".metal.disk.transport", disk.Transport, transports, "it is how the disk is connected, as lsblk shows it")
	if disk.Path != "" && !diskPath.MatchString(disk.Path) {
		s.refuse(path+".metal.disk.path", quoted(disk.Path)+" is not a disk", "it is the device in the rescue system", "write it as lsblk shows it, such as /dev/sda")
	}
	if disk.Path != "" && disk.Transport != "" && strings.HasPrefix(disk.Path, "/dev/nvme") != (disk.Transport == "nvme") {
		s.refuse(path+".metal.disk.transport", disk.Transport+" does not fit the path "+disk.Path, "no disk could match both", "remove it: the path is enough")
	}
	switch {
	case disk.Position < 0 || disk.Position > mostMetalDisks:
		s.refuse(path+".metal.disk.position", fmt.Sprintf("%d is not a position", disk.Position),
			"disks are counted from 1, in the order of their ports", "write 1 for the first")
	case disk.Position > 0 && disk.Path != "":
		s.refuse(path+".metal.disk.position", "does not go with path", "each of them chooses one disk", "remove path")
	}
	switch {
	case disk.MinSize < smallestRoot:
		s.refuse(path+".metal.disk.minSize", fmt.Sprintf("%s is too small", disk.MinSize), "the system disk of a Talos node is at least 6 GiB in all",
			fmt.Sprintf("write %s or more", smallestRoot))
	case disk.MinSize > largestMetalDisk:
		s.refuse(path+".metal.disk.minSize", fmt.Sprintf("%s is too large", disk.MinSize), "no server of Elastic Metal has such a disk",
			fmt.Sprintf("write %s or less", largestMetalDisk))
	}
}
