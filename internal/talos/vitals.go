package talos

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/talos/config"
)

// Vitals is what Observe saw of one node.
type Vitals struct {
	Answers  bool       // its Talos API does, in any state
	Outdated bool       // it runs another system than the file's
	Node     *core.Node // nil if Kubernetes has none, or did not answer
	Cordoner string     // who cordoned it; empty if it takes pods
	Emptied  bool       // a run of bastide did that
	Unwanted bool       // the cluster autoscaler removes it
}

// Vitals asks nobody.
func (c *Cluster) Vitals(name string) (v Vitals) {
	for _, s := range c.observed.sights {
		if s.node.Name == name {
			v.Answers = slices.Contains([]State{Ours, Maintenance, Foreign}, s.contact.state)
			v.Outdated = s.contact.state == Ours && s.err == nil && c.outdated(s.node, s.runs)
		}
	}
	for _, k := range c.observed.known {
		if k.Name != name {
			continue
		}
		v.Node = &k.item
		v.Emptied = k.cordonedHere()
		v.Unwanted = slices.ContainsFunc(k.item.Spec.Taints, func(t core.Taint) bool { return t.Key == autoscalerTaint })
		if !k.Schedulable {
			v.Cordoner = k.Cordoner()
		}
	}
	return v
}

// LocalData names the data that only a node's own disks have. It does not ask the node, so it takes the user volumes
// from the file.
func (c *Cluster) LocalData(ctx context.Context, name string) ([]string, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	h := c.holdingsOf(ctx, api, c.observed, name, drained)
	h.fate = deleted
	if h.noPods != nil {
		return nil, h.noPods
	}
	if h.noVolumes != nil {
		return nil, h.noVolumes
	}
	if wanted, rendered := c.renderer.Last(name); rendered {
		if h.disks, err = config.StorageOf(wanted.Bytes()); err != nil {
			return nil, c.clean(err)
		}
	}
	return h.localData(), nil
}

// localData leaves out what ends with a pod anyway, such as an emptyDir, and folders that pods only read.
func (h holdings) localData() (out []string) {
	add := func(kind string, names []string) {
		for _, name := range slices.Sorted(slices.Values(names)) {
			out = append(out, kind+name)
		}
	}
	add("the user volume ", h.userVolumes())
	add("the local PersistentVolume ", h.lostVolumes())
	add("the hostPath of ", h.volumesOf(func(p pod, v core.Volume) string {
		if v.HostPath == nil || isSystemPath(*v.HostPath) || h.keeps(v.HostPath.Path) || !p.writes(v.Name) {
			return ""
		}
		return v.HostPath.Path
	}))
	return out
}

// writes says whether a container of the pod may write to a volume.
func (p pod) writes(volume string) bool {
	return slices.ContainsFunc(slices.Concat(p.Spec.InitContainers, p.Spec.Containers), func(c core.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return m.Name == volume && !m.ReadOnly })
	})
}
