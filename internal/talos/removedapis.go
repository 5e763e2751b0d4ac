package talos

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

func (c *Cluster) removedAPIs(ctx context.Context, p plan.Plan) ([]string, error) {
	version := ""
	for _, a := range p.Having(plan.Update) {
		if r, is := a.Step.Spec.(blueprint.KubernetesRelease); is {
			version = "v" + r.Version // the last one
		}
	}
	return RemovedAPIs(ctx, &c.Reach, c.Reach.ControlPlaneNodes(), version)
}

// RemovedAPIs names the APIs that clients use, and that a version of Kubernetes such as v1.36.3 lacks.
func RemovedAPIs(ctx context.Context, c *reach.Client, nodes []estate.Node, version string) ([]string, error) {
	var out []string
	for _, n := range nodes { // each counts for itself
		api, err := c.ServerOf(n)
		if err != nil {
			return nil, err
		}
		defer api.Close()
		uses, err := api.RemovedAPIs(ctx, lacksAPIsOf(version))
		if err != nil {
			return nil, err
		}
		for _, text := range uses {
			if !slices.Contains(out, text) {
				out = append(out, text)
			}
		}
	}
	return out, nil
}

// lacksAPIsOf returns whether a version of Kubernetes, such as v1.36.3, lacks what a release such as 1.32 removed.
func lacksAPIsOf(version string) func(release string) bool {
	return func(release string) bool { return !config.EarlierMinor(version, "v"+release+".0") }
}
