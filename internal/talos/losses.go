package talos

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	core "k8s.io/api/core/v1"

	"bastide/internal/talos/config"
)

// holdings are what a node has to lose. Each list has an error that says why it could not be read.
type holdings struct {
	fate   fate
	evicts bool             // a drain comes first
	wanted config.Labelling // of the file

	node    KubernetesNode
	pods    []pod
	tenants tenants
	volumes []core.PersistentVolume
	disks   config.Storage

	noNode, noPods, noVolumes, noDisks error

	refusal, remedy string // why its local volumes would not outlast a new installation
}

// losses says, in lines and by name, what the node's fate takes away.
func (h holdings) losses() (lines []string) {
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
	leaves := func(p pod) bool { return h.evicts && !p.stays() }
	if h.fate == wiped {
		list("lost: all data in the partitions", h.disks.System)
	}
	if h.fate > drained {
		list("lost: the data in the user volumes", h.userVolumes())
		list("lost: the data in the local PersistentVolumes", h.lostVolumes())
		list("lost: the data in hostPath volumes of", h.volumesOf(func(_ pod, v core.Volume) string {
			if v.HostPath == nil || isSystemPath(*v.HostPath) || h.keeps(v.HostPath.Path) {
				return ""
			}
			return v.HostPath.Path
		}))
	}
	list("lost: the data in emptyDir volumes of", h.volumesOf(func(p pod, v core.Volume) string {
		if v.EmptyDir == nil || p.finished() || h.fate == drained && !leaves(p) && v.EmptyDir.Medium != core.StorageMediumMemory {
			return ""
		}
		return v.Name
	}))
	list("lost: the data in ephemeral volumes of", h.volumesOf(func(p pod, v core.Volume) string {
		if v.Ephemeral == nil || !leaves(p) && h.fate != deleted {
			return ""
		}
		return v.Name
	}))
	list("lost with their logs, because they have no controller: the pods", namesOf(h.pods, func(p pod) bool { return leaves(p) && p.controller() == "" }))
	list("interrupted before their work is done: the pods", namesOf(h.pods, func(p pod) bool {
		return !p.stays() && !p.finished() && p.Spec.RestartPolicy != core.RestartPolicyAlways && p.controller() != ""
	}))
	moves := func(p pod) bool { return leaves(p) && !p.finished() && p.controller() != "" }
	list("no other node can run the pods", namesOf(h.pods, func(p pod) bool { return moves(p) && p.pinned(h.volumes) }))
	if h.evicts {
		lines = append(lines, h.tenants.planLines(h.pods)...)
	}
	if h.fate == deleted {
		list("lost, because the file does not set it:", h.byHand())
		unknown("its labels and taints", h.noNode)
	}
	unknown("its pods could not be listed", h.noPods)
	if h.fate > drained {
		unknown("its PersistentVolumes", h.noVolumes)
		unknown("its user volumes", h.noDisks)
	}
	return lines
}

// volumesOf lists the pods that have some volumes, with those. name is empty for the others.
func (h holdings) volumesOf(name func(pod, core.Volume) string) (out []string) {
	for _, p := range h.pods {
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

func (h holdings) userVolumes() []string {
	if h.fate == wiped {
		return h.disks.Directories
	}
	return slices.Concat(h.disks.Directories, h.disks.Partitions)
}

func (h holdings) lostVolumes() (out []string) {
	for _, v := range h.volumes {
		// A reset keeps the disks that a driver uses, and those that a volume names as devices.
		at := pathOf(v)
		if h.keeps(at) || h.fate == wiped && below(at, "/dev") {
			continue
		}
		var about []string
		if claim := v.Spec.ClaimRef; claim != nil {
			about = append(about, "claim "+claim.Namespace+"/"+claim.Name)
		}
		if at != "" {
			about = append(about, at)
		} else if h.fate == wiped {
			about = append(about, "unless its driver has another disk")
		}
		out = append(out, strings.TrimSuffix(v.Name+" ("+strings.Join(about, ", ")+")", " ()"))
	}
	return out
}

// keeps says that a folder is on a volume that stays.
func (h holdings) keeps(folder string) bool {
	kept := h.disks.External
	if h.fate == wiped {
		kept = slices.Concat(kept, h.disks.Partitions)
	}
	return slices.ContainsFunc(kept, func(name string) bool { return below(folder, path.Join(constants.UserVolumeMountPoint, name)) })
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
	"node.cilium.io/", constants.K8sExtensionPrefix, constants.LabelNodeRoleControlPlane, autoscalerTaint, "DeletionCandidateOfClusterAutoscaler"}

// byHand lists what the Kubernetes node has, and a new one would not get.
func (h holdings) byHand() (out []string) {
	n := h.node.item
	returns := func(key, annotation string, wanted map[string]string) bool {
		var owned []string
		_ = json.Unmarshal([]byte(n.Annotations[annotation]), &owned) // none, if it is not a list
		_, inFile := wanted[key]
		return inFile || slices.Contains(owned, key) || slices.ContainsFunc(automatic, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	}
	for key, value := range n.Labels {
		if !returns(key, constants.AnnotationOwnedLabels, h.wanted.Labels) {
			out = append(out, shown("label", key, value))
		}
	}
	for _, t := range n.Spec.Taints {
		if !returns(t.Key, constants.AnnotationOwnedTaints, h.wanted.Taints) {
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
	if n.Spec.Unschedulable && !h.node.cordonedHere() {
		out = append(out, "its cordon")
	}
	return out
}
