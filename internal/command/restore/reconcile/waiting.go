package reconcile

import (
	"context"
	"time"

	"bastide/internal/session"
)

// forCreation is how long the cloud controller gets to write the ID of a new load balancer into a Service.
const forCreation = 10 * time.Second

// AdoptDuring runs the steps of an ordinary up, and gives each Service that waits the load balancer with its reserved
// address. A restore leaves such a load balancer behind if it is newer than the etcd snapshot, and its Service comes
// only later. It returns only the error of the steps, and warns about what it could not adopt.
func AdoptDuring(ctx context.Context, v *session.Survey, notice func(string), steps func() error) error {
	if v.Cluster == nil {
		return steps()
	}
	return New(v, notice).adoptDuring(ctx, steps)
}

func (r *Reconciler) adoptDuring(ctx context.Context, steps func() error) error {
	var undecided bool // a Service is too new to tell whether the cloud controller can create its load balancer
	r.mayAdopt = func(s service) bool {
		if !s.waits() || s.handle() != "" {
			return s.waits() && s.wasAdopted()
		}

		isNew := time.Since(s.CreationTimestamp.Time) < forCreation
		undecided = undecided || isNew
		return !isNew
	}

	stop := inBackground(ctx, r.keepAdopting)
	err := steps()
	stop()
	if err != nil {
		return err
	}

	// The last step might have brought a Service.
	var left []mismatch
	for deadline := time.Now().Add(forCreation); ; {
		undecided = false
		late := time.Now().After(deadline)
		left, err = r.adoptBalancers(ctx)
		if err != nil || !undecided || late {
			break
		}
		time.Sleep(pauses.Min)
	}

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
