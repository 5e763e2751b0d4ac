package addons

import (
	"context"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// FromInside observes add-ons for the pod of maintain, which has neither manifests nor charts. It compares no field,
// and only asks whether the objects of each inventory exist and are ready.
type FromInside struct {
	*Layer
	Claimants map[string][]*kube.Object // by add-on
}

// Observe reports the health of each add-on of the graph.
func (l FromInside) Observe(ctx context.Context, g *blueprint.Graph, live plan.Live) (plan.Live, error) {
	out := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
	api, err := l.patient()
	if err != nil {
		return out, err
	}
	defer api.Close()
	cluster := live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name)]
	var known inventories
	var unread error
	if cluster.Settled {
		known, unread = readInventories(ctx, api)
	}
	for _, step := range g.Steps {
		if step.Kind != blueprint.KindAddOn {
			continue
		}
		has := known[step.Name]
		if !has.given {
			l.Wanted.Objects = append(l.Wanted.Objects, l.Claimants[step.Name]...)
		}
		o := plan.Observed{Status: "the Kubernetes API did not answer"}
		err := unread
		if cluster.Settled && err == nil {
			o, err = health(ctx, api, step.Name, has)
		}
		if err != nil {
			out.Unreachable[step.ID] = err.Error()
			continue
		}
		o.Step = step.ID
		o.Spec = step.Spec
		out.Steps[step.ID] = o
	}
	return out, ctx.Err()
}

func health(ctx context.Context, api *kube.Client, name string, has inventory) (plan.Observed, error) {
	o := plan.Observed{Status: "applied", Settled: true, Uncompared: []string{"the fields of its objects"}}
	if has.given || name == estate.MaintainName { // git may have dropped objects; and this pod runs
		return o, nil
	}
	for _, r := range has.objects {
		if !isWatched(r) {
			continue
		}
		s, err := watch(ctx, api, r.Object())
		switch {
		case api.Hidden(err):
		case err != nil:
			return o, err
		case s.waits != "":
			o.Settled = false
			o.Status = "not ready: " + r.String() + ": " + s.waits
			return o, nil
		}
	}
	return o, nil
}

// isWatched is true for workloads and guards. An inventory also lists a chart's hooks, which come and go.
func isWatched(r object.Ref) bool { return r.APIVersion == "apps/v1" || isGuard(r.Object()) }
