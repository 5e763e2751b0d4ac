package talos

import (
	"cmp"
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// Vitals is what Observe saw of one node.
type Vitals struct {
	Answers  bool       // its Talos API answers, with or without a configuration
	Outdated bool       // it runs another system than the file's
	Node     *core.Node // nil if Kubernetes has none, or did not answer
	Cordoner string     // who cordoned it; empty if it takes pods
	Emptied  bool       // a run of bastide cordoned it
	Unwanted bool       // the cluster autoscaler removes it
}

// Vitals returns what the last Observe saw of a node. It makes no request.
func (c *Cluster) Vitals(name string) (v Vitals) {
	for _, s := range c.observed.sights {
		if s.node.Name == name {
			v.Answers = slices.Contains([]reach.State{reach.Ours, reach.Maintenance, reach.Foreign}, s.contact.State)
			v.Outdated = s.contact.State == reach.Ours && s.err == nil && c.outdated(s.node, s.runs)
		}
	}
	for _, k := range c.observed.known {
		if k.Name != name {
			continue
		}
		v.Node = &k.Object
		v.Emptied = k.CordonedHere()
		v.Unwanted = workload.AutoscalerRemoves(k)
		if !k.Schedulable {
			v.Cordoner = workload.Cordoner(k)
		}
	}
	return v
}

// LocalData names the data that only a node's own disks have. It does not ask the node, so it takes the user volumes
// from the file.
func (c *Cluster) LocalData(ctx context.Context, name string) ([]string, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	h := c.Drainer.ReadContents(ctx, api, c.observed.known, name, workload.Deleted)
	if err := cmp.Or(h.PodsErr, h.VolumesErr, h.FoldersErr); err != nil {
		return nil, err
	}
	if wanted, rendered := c.renderer.Last(name); rendered {
		disks, err := config.StorageOf(wanted.Bytes())
		if err != nil {
			return nil, c.Reach.Clean(err)
		}
		h.Disks = disksOf(disks)
	}
	return h.LocalData(), nil
}
