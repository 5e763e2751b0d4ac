package workload

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
)

// Losses says, in lines and by name, what the impact takes from the node.
func (c Contents) Losses() plan.Stake {
	all := []plan.Stake{c.diskLosses(), c.podLosses(), c.held.stake(), c.outage()}
	if c.Evicts {
		all = append(all, plan.Remarks(c.tenants.planLines(c.pods)))
	}
	if c.Impact == Deleted {
		all = append(all, loss("lost, because the file does not set it:", c.setByHand(), "what was set by hand on"),
			unknownLoss("its labels and taints", c.nodeErr))
	}
	pods := unknownLoss("its pods could not be listed", c.PodsErr)
	if c.Impact > Drained {
		pods = local(pods)
	}
	all = append(all, pods, unknownLoss("the deleted claims that its pods hold", c.heldErr))
	if c.Impact > Drained {
		disks := unknownLoss("its user volumes", c.DisksErr)
		if c.MayHaveUserVolumes { // otherwise every dead node, and every interrupted removal, would need the class
			disks = local(disks)
		}
		all = append(all, local(unknownLoss("its PersistentVolumes", c.VolumesErr)),
			local(unknownLoss("the hostPath volumes of its earlier pods", c.FoldersErr)), disks)
	}

	stake := plan.Join(all...)
	stake.Detail = stake.Detail.With(plan.Harms)
	return stake
}

// diskLosses lists the data that would outlast a reboot, and does not outlast the impact.
func (c Contents) diskLosses() plan.Stake {
	if c.Impact <= Drained {
		return plan.Stake{}
	}
	var partitions []string
	if c.Impact == Wiped {
		partitions = c.Disks.System
	}
	hostPaths := c.volumesOf(func(_ pod, v core.Volume) string {
		if v.HostPath == nil || isSystemPath(*v.HostPath) || c.keeps(v.HostPath.Path) {
			return ""
		}
		return v.HostPath.Path
	})
	inUse := loss("lost: the data in hostPath volumes of", hostPaths, "hostPath volumes on")
	if len(c.volumesOf(c.writtenFolder)) > 0 {
		inUse = local(inUse)
	}
	return plan.Join(
		loss("lost: all data in the partitions", partitions, "all data in the partitions of"),
		local(loss("lost: the data in the user volumes", c.userVolumes(), "user volumes of")),
		local(loss("lost: the data in the local PersistentVolumes", c.lostVolumes(), "local PersistentVolumes on")),
		inUse,
		local(loss("lost:", c.leftBehind(), "what earlier pods may have left on")),
	)
}

// podLosses lists what ends with the pods of the node.
func (c Contents) podLosses() plan.Stake {
	leaves := func(p pod) bool { return c.Evicts && !p.stays() }
	emptyDirs := c.volumesOf(func(p pod, v core.Volume) string {
		if v.EmptyDir == nil || holdsNoData(p, v) || p.finished() {
			return ""
		}
		if c.Impact == Drained && !leaves(p) && v.EmptyDir.Medium != core.StorageMediumMemory {
			return "" // a pod that stays finds its folder on the disk again after the reboot
		}
		return v.Name
	})
	ephemeral := c.volumesOf(func(p pod, v core.Volume) string {
		if v.Ephemeral == nil || (!leaves(p) && c.Impact != Deleted) {
			return ""
		}
		return v.Name
	})
	uncontrolled := namesOf(c.pods, func(p pod) bool { return leaves(p) && p.controller() == "" })
	interrupted := namesOf(c.pods, func(p pod) bool {
		return !p.stays() && !p.finished() && p.Spec.RestartPolicy != core.RestartPolicyAlways && p.controller() != ""
	})
	pinned := namesOf(c.pods, func(p pod) bool {
		return leaves(p) && !p.finished() && p.controller() != "" && p.pinned(c.volumes)
	})
	return plan.Join(
		loss("lost: the data in emptyDir volumes of", emptyDirs, "emptyDir volumes on"),
		loss("lost: the data in ephemeral volumes of", ephemeral, "ephemeral volumes on"),
		loss("lost with their logs, because they have no controller: the pods", uncontrolled,
			"pods without a controller on"),
		loss("interrupted before their work is done: the pods", interrupted, "the work of unfinished pods on"),
		plan.Remarks(listLine("no other node can run the pods", pinned)),
		c.placementStake(),
	)
}

// listLine is a line with a text and the sorted names. Without names there is no line.
func listLine(text string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{text + " " + strings.Join(slices.Sorted(slices.Values(names)), ", ")}
}

// loss is a line that names what is lost, with its words for the summary of the plan. Without names nothing is lost.
func loss(text string, names []string, summary string) plan.Stake {
	if len(names) == 0 {
		return plan.Stake{}
	}
	return plan.Stake{Detail: plan.Notes(listLine(text, names)...), Losses: []plan.Loss{{What: summary}}}
}

// local puts losses into the class of data that the user has to name.
func local(s plan.Stake) plan.Stake {
	for i := range s.Losses {
		s.Losses[i].Local = true
	}
	return s
}

// unknownLoss says what could not be read, and so may be lost. Without an error it is empty.
func unknownLoss(what string, err error) plan.Stake {
	if err == nil {
		return plan.Stake{}
	}
	return loss("not known, so this list is not complete:", []string{fmt.Sprintf("%s: %s", what, outcome.CauseOf(err))},
		"perhaps more, which could not be read, on")
}

// volumesOf lists pods with some of their volumes, such as "shop/web (cache)". name returns what to call a volume, or
// nothing to leave it out.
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

// userVolumes names the user volumes whose data is lost. A reset keeps those that are partitions.
func (c Contents) userVolumes() []string {
	if c.Impact == Wiped {
		return c.Disks.Directories
	}
	return slices.Concat(c.Disks.Directories, c.Disks.Partitions)
}

// lostVolumes names the local PersistentVolumes whose data is lost, each with its claim and its folder.
func (c Contents) lostVolumes() (out []string) {
	for _, v := range c.volumes {
		// A reset keeps the disks that a driver uses, and those that a volume names as devices.
		at := pathOf(v)
		if c.keeps(at) || (c.Impact == Wiped && below(at, "/dev")) {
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
		name := v.Name
		if len(about) > 0 {
			name += " (" + strings.Join(about, ", ") + ")"
		}
		out = append(out, name)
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
var systemPaths = []string{"/dev", "/proc", "/sys", "/run", "/var/run", "/system", "/lib/modules", "/usr/lib/modules",
	"/etc/cni", "/opt/cni",
	"/etc/ssl", "/etc/localtime", "/var/lib/kubelet", "/var/lib/containerd"}

func isSystemPath(v core.HostPathVolumeSource) bool {
	if v.Type != nil &&
		slices.Contains([]core.HostPathType{core.HostPathSocket, core.HostPathCharDev, core.HostPathBlockDev}, *v.Type) {
		return true
	}
	return path.Clean(v.Path) == "/" ||
		slices.ContainsFunc(systemPaths, func(parent string) bool { return below(v.Path, parent) })
}

// automaticPrefixes are the beginnings of the keys of the labels and taints that programs give to each node.
var automaticPrefixes = []string{core.LabelHostname, core.LabelOSStable, core.LabelArchStable, "beta.kubernetes.io/",
	"failure-domain.beta.kubernetes.io/",
	"node.kubernetes.io/", "topology.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "k8s.scaleway.com/",
	"topology.csi.scaleway.com/",
	"node.cilium.io/", autoscalerTaint, "DeletionCandidateOfClusterAutoscaler"}

// setByHand lists what the Kubernetes node has, and a new one would not get.
func (c Contents) setByHand() (out []string) {
	n := c.Node.Object
	prefixes := slices.Concat(automaticPrefixes, c.Labelling.Prefixes)
	comesBack := func(key, annotation string, wanted map[string]string) bool {
		var owned []string
		_ = json.Unmarshal([]byte(n.Annotations[annotation]), &owned) // none, if it is not a list
		_, inFile := wanted[key]
		return inFile || slices.Contains(owned, key) ||
			slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	}
	for key, value := range n.Labels {
		if !comesBack(key, c.Labelling.OwnedLabels, c.Labelling.Labels) {
			out = append(out, "label "+key+"="+value)
		}
	}
	for _, t := range n.Spec.Taints {
		if !comesBack(t.Key, c.Labelling.OwnedTaints, c.Labelling.Taints) {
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
	if n.Spec.Unschedulable && !c.Node.CordonedHere() && !c.Node.CordonedByTalos() {
		out = append(out, "its cordon")
	}
	return out
}

// holdsNoData reports whether a volume only has the socket between the containers of the storage driver, or the
// scratch files of maintain.
func holdsNoData(p pod, v core.Volume) bool {
	return p.Namespace == "kube-system" && (v.Name == "socket" || p.Labels["app"] == estate.MaintainPod)
}
