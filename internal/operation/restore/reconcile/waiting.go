package reconcile

import (
	"context"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// AdoptDuring runs the steps of an ordinary up, and gives each Service that waits the load balancer with its reserved
// address. A restore leaves such a load balancer behind if it is newer than the etcd snapshot, and its Service comes
// only later. It returns only the error of the steps, and warns about what it could not adopt.
func AdoptDuring(ctx context.Context, v *session.Survey, notice func(string), steps func() error) error {
	var surveyed []scaleway.Balancer
	for _, it := range v.Inventory.Items {
		if it.Kind == blueprint.KindClusterBalancer {
			surveyed = append(surveyed, scaleway.Balancer{ID: it.CloudID, Name: it.Name})
		}
	}
	if len(surveyed) == 0 || v.Cluster == nil {
		return steps()
	}

	return New(v, notice).adoptDuring(ctx, surveyed, steps)
}

func (r *Reconciler) adoptDuring(ctx context.Context, surveyed []scaleway.Balancer, steps func() error) error {
	r.mayAdopt = func(s service, all []service) bool {
		isOrphan := func(b scaleway.Balancer) bool {
			return !s.isNamesake(b) && !s.isTaken(b, all) && (s.waits() || (s.wasAdopted() && s.names(b)))
		}
		return slices.ContainsFunc(surveyed, isOrphan)
	}

	stop := inBackground(ctx, r.keepAdopting)
	err := steps()
	stop()
	if err != nil {
		return err
	}

	left, err := r.adoptBalancers(ctx) // the last step might have brought a Service
	if err != nil {
		r.notice("warning: could not check whether a Service waits for a load balancer that exists: " + err.Error())
	}
	for _, m := range left {
		if !m.passing {
			r.notice("warning: " + m.text + "; " + m.advice.Text)
		}
	}
	return nil
}
