package workload

import (
	"path"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// Folder is a hostPath to which a pod or a workload may write.
type Folder struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Path      string `json:"path"`
}

func (f Folder) same(other Folder) bool {
	return f.Namespace == other.Namespace && f.Path == other.Path
}

// LocalData names the data that only the node's own disks have. It leaves out what ends with a pod anyway, such as
// an emptyDir, and folders that pods only read.
func (c Contents) LocalData() (out []string) {
	add := func(kind string, names []string) {
		for _, name := range slices.Sorted(slices.Values(names)) {
			out = append(out, kind+name)
		}
	}
	add("the user volume ", c.userVolumes())
	add("the local PersistentVolume ", c.lostVolumes())
	add("the hostPath of ", c.volumesOf(c.writtenFolder))
	add("", c.leftBehind())
	return out
}

// MayHoldData reports whether the deletion of a node can lose the data of a claim or a hostPath. It needs all pods.
func MayHoldData(node core.Node, volumes []core.PersistentVolume, t Traces) bool {
	c := Contents{Impact: Deleted, Node: kube.NodeOf(node)}
	c.folders = t.foldersOn(c.Node)
	for _, p := range t.Pods {
		if p.Spec.NodeName == node.Name {
			c.pods = append(c.pods, pod{p})
		}
	}
	return mayHoldClaims(node, volumes) || len(c.LocalData()) > 0
}

// leftBehind names the data of pods that the node no longer has. It names a folder of a namespace only once.
func (c Contents) leftBehind() (out []string) {
	var named []Folder
	for _, p := range c.pods {
		named = append(named, p.folders("pod")...)
	}
	for _, f := range c.folders {
		if f == unknownFolder {
			out = append(out, "what the pods that its taint out-of-service has deleted may have left on its disk")
		} else if !c.keeps(f.Path) && !slices.ContainsFunc(named, f.same) {
			named = append(named, f)
			out = append(out, "what the "+f.Kind+" "+f.Namespace+"/"+f.Name+" may have left in the hostPath "+f.Path)
		}
	}
	return out
}

// folders lists the hostPaths in which a pod, or the pods of a template, may keep data.
func (p pod) folders(kind string) (out []Folder) {
	for _, v := range p.Spec.Volumes {
		if at := (Contents{}).writtenFolder(p, v); at != "" {
			out = append(out, Folder{kind, p.Namespace, p.Name, path.Clean(at)})
		}
	}
	return out
}

// apiAuditLog is the folder in which Talos lets the API server write its audit log.
const apiAuditLog = "/var/log/audit/kube"

// writtenFolder is the path of a hostPath volume in which a pod may keep data; empty for other volumes.
func (c Contents) writtenFolder(p pod, v core.Volume) string {
	if v.HostPath == nil || isSystemPath(*v.HostPath) || below(v.HostPath.Path, apiAuditLog) ||
		c.keeps(v.HostPath.Path) || !p.writes(v.Name) {
		return ""
	}
	return v.HostPath.Path
}
