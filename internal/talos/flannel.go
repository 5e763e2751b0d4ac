package talos

import (
	"context"

	"bastide/internal/plan"
	"bastide/internal/talos/config"
)

// HasFlannel says whether the cluster runs flannel. told is false if no node showed its configuration.
// Control plane nodes come first among the nodes, so a worker counts only if none of them answers.
func (c *Cluster) HasFlannel(ctx context.Context, cloud plan.Live) (flannel, told bool) {
	sights := c.observed.sights
	if sights == nil { // Observe failed early, perhaps on a patch that fits only flannel
		sights = c.lookAt(ctx, cloud)
	}
	for _, s := range sights {
		if s.contact.state != Ours || s.texts.active == nil {
			continue
		}
		if flannel, err := config.HasFlannel(s.texts.active); err == nil {
			return flannel, true
		}
	}
	return false, false
}
