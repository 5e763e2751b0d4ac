package workload

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
)

// Losses says, in lines and by name, what the impact takes away.
func (c Contents) Losses() (lines []string) {
	list := func(text string, names []string) {
		if len(names) > 0 {
			lines = append(lines, text+" "+strings.Join(slices.Sorted(slices.Values(names)), ", "))
		}
	}
	unknown := func(what string, err error) {
		if err != nil {
			lines = append(lines, fmt.Sprintf("not known, so this list is not complete: %s: %s", what, causeOf(err)))
		}
	}
	leaves := func(p pod) bool { return c.Evicts && !p.stays() }
	if c.Impact == Wiped {
		list("lost: all data in the partitions", c.Disks.System)
	}
	if c.Impact > Drained {
		list("lost: the data in the user volumes", c.userVolumes())
		list("lost: the data in the local PersistentVolumes", c.lostVolumes())
		list("lost: the data in hostPath volumes of", c.volumesOf(func(_ pod, v core.Volume) string {
			if v.HostPath == nil || isSystemPath(*v.HostPath) || c.keeps(v.HostPath.Path) {
				return ""
			}
			return v.HostPath.Path
		}))
	}
	list("lost: the data in emptyDir volumes of", c.volumesOf(func(p pod, v core.Volume) string {
		if v.EmptyDir == nil || p.finished() || c.Impact == Drained && !leaves(p) && v.EmptyDir.Medium != core.StorageMediumMemory {
			return ""
		}
		return v.Name
	}))
	list("lost: the data in ephemeral volumes of", c.volumesOf(func(p pod, v core.Volume) string {
		if v.Ephemeral == nil || !leaves(p) && c.Impact != Deleted {
			return ""
		}
		return v.Name
	}))
	list("lost with their logs, because they have no controller: the pods", namesOf(c.pods, func(p pod) bool { return leaves(p) && p.controller() == "" }))
	list("interrupted before their work is done: the pods", namesOf(c.pods, func(p pod) bool {
		return !p.stays() && !p.finished() && p.Spec.RestartPolicy != core.RestartPolicyAlways && p.controller() != ""
	}))
	moves := func(p pod) bool { return leaves(p) && !p.finished() && p.controller() != "" }
	list("no other node can run the pods", namesOf(c.pods, func(p pod) bool { return moves(p) && p.pinned(c.volumes) }))
	if c.Evicts {
		lines = append(lines, c.tenants.planLines(c.pods)...)
	}
	if c.Impact == Deleted {
		list("lost, because the file does not set it:", c.byHand())
		unknown("its labels and taints", c.nodeErr)
	}
	unknown("its pods could not be listed", c.PodsErr)
	if c.Impact > Drained {
		unknown("its PersistentVolumes", c.VolumesErr)
		unknown("its user volumes", c.DisksErr)
	}
	return lines
}

// volumesOf lists the pods that have some volumes, with those. name is empty for the others.
func (c Contents) volumesOf(name func(pod, core.Volume) string) (out []string) {
	for _, p := range c.pods {
		var names []string
		for _, v := range p.Spec.Volumes {
			if text := name(p, v); text != "" {
				names = append(names, text)
			}
		}
		if len(names) > 0 {
			out = append(out, fmt.Sprintf("%s (%s)", p, strings.Join(names, ", ")))
		}
	}
	return out
}

func (c Contents) userVolumes() []string {
	if c.Impact == Wiped {
		return c.Disks.Directories
	}
	return slices.Concat(c.Disks.Directories, c.Disks.Partitions)
}

func (c Contents) lostVolumes() (out []string) {
	for _, v := range c.volumes {
		// A reset keeps the disks that a driver uses, and those that a volume names as devices.
		at := pathOf(v)
		if c.keeps(at) || c.Impact == Wiped && below(at, "/dev") {
			continue
		}
		var about []string
		if claim := v.Spec.ClaimRef; claim != nil {
			about = append(about, "claim "+claim.Namespace+"/"+claim.Name)
		}
		if at != "" {
			about = append(about, at)
		} else if c.Impact == Wiped {
			about = append(about, "unless its driver has another disk")
		}
		out = append(out, strings.TrimSuffix(v.Name+" ("+strings.Join(about, ", ")+")", " ()"))
	}
	return out
}

// keeps says that a folder is on a volume that stays.
func (c Contents) keeps(folder string) bool {
	kept := c.Disks.External
	if c.Impact == Wiped {
		kept = slices.Concat(kept, c.Disks.Partitions)
	}
	return slices.ContainsFunc(kept, func(name string) bool { return below(folder, path.Join(c.Disks.MountPoint, name)) })
}

func below(folder, parent string) bool { return strings.HasPrefix(path.Clean(folder)+"/", parent+"/") }

// systemPaths hold nothing that a node or its programs would not create again.
var systemPaths = []string{"/dev", "/proc", "/sys", "/run", "/var/run", "/system", "/lib/modules", "/usr/lib/modules", "/etc/cni", "/opt/cni",
	"/etc/ssl", "/etc/localtime", "/var/lib/kubelet", "/var/lib/containerd"}

func isSystemPath(v core.HostPathVolumeSource) bool {
	if v.Type != nil && slices.Contains([]core.HostPathType{core.HostPathSocket, core.HostPathCharDev, core.HostPathBlockDev}, *v.Type) {
		return true
	}
	return path.Clean(v.Path) == "/" || slices.ContainsFunc(systemPaths, func(parent string) bool { return below(v.Path, parent) })
}

// automatic begins the keys of the labels and taints that programs give to each node.
var automatic = []string{core.LabelHostname, core.LabelOSStable, core.LabelArchStable, "beta.kubernetes.io/", "failure-domain.beta.kubernetes.io/",
	"node.kubernetes.io/", "topology.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "k8s.scaleway.com/", "topology.csi.scaleway.com/",
	"node.cilium.io/", autoscalerTaint, "DeletionCandidateOfClusterAutoscaler"}

// byHand lists what the Kubernetes node has, and a new one would not get.
func (c Contents) byHand() (out []string) {
	n := c.Node.Object
	prefixes := slices.Concat(automatic, c.Labelling.Prefixes)
	returns := func(key, annotation string, wanted map[string]string) bool {
		var owned []string
		_ = json.Unmarshal([]byte(n.Annotations[annotation]), &owned) // none, if it is not a list
		_, inFile := wanted[key]
		return inFile || slices.Contains(owned, key) || slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	}
	for key, value := range n.Labels {
		if !returns(key, c.Labelling.OwnedLabels, c.Labelling.Labels) {
			out = append(out, "label "+key+"="+value)
		}
	}
	for _, t := range n.Spec.Taints {
		if !returns(t.Key, c.Labelling.OwnedTaints, c.Labelling.Taints) {
			out = append(out, "taint "+t.ToString())
		}
	}
	for _, f := range n.ManagedFields {
		if !strings.HasPrefix(f.Manager, "kubectl") { // many programs set annotations, and set them again
			continue
		}
		for key := range fieldsIn(f).Metadata.Annotations {
			if name, is := strings.CutPrefix(key, "f:"); is {
				out = append(out, "annotation "+name)
			}
		}
	}
	if n.Spec.Unschedulable && !c.Node.CordonedHere() {
		out = append(out, "its cordon")
	}
	return out
}
