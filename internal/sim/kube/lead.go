package kube

import (
	"context"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/clock"
)

// Election chooses one process by a lease that its holder renews, as Kubernetes's own
// controllers do.
type Election struct {
	Lease    metav1.ObjectMeta // namespace and name
	Identity string
	Duration time.Duration // an unrenewed lease is anybody's after this
	Renew    time.Duration // a holder that could not renew for this long steps down; less than Duration
	Retry    time.Duration // between attempts
}

// Lead takes part until the context ends. While this process holds the lease, it runs
// work, with a context that ends with the lease.
func (c *Client) Lead(ctx context.Context, e Election, work func(context.Context)) {
	var seen coordination.LeaseSpec
	var seenAt time.Time
	for ctx.Err() == nil {
		// Do not trust the holders' clocks: what counts is how long the lease has not
		// changed here.
		held := c.take(ctx, e, nil, func(s coordination.LeaseSpec) bool {
			if !s.RenewTime.Equal(seen.RenewTime) || holder(s) != holder(seen) {
				seen, seenAt = s, time.Now()
			}
			return holder(s) == "" || holder(s) == e.Identity || time.Since(seenAt) > e.Duration
		})
		if held != nil {
			c.hold(ctx, e, held, work)
		}
		_ = clock.Sleep(ctx, clock.UntilBeat(e.Retry))
	}
}

// hold runs the work while it can renew the lease.
func (c *Client) hold(ctx context.Context, e Election, held *coordination.Lease, work func(context.Context)) {
	renewed := time.Now()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan struct{})
	go func() {
		defer close(done)
		work(ctx)
	}()
	for ctx.Err() == nil && time.Since(renewed) < e.Renew {
		_ = clock.Sleep(ctx, clock.UntilBeat(e.Retry))
		held = c.take(ctx, e, held, func(s coordination.LeaseSpec) bool { return holder(s) == e.Identity })
		if held != nil {
			renewed = time.Now()
		}
	}
	stop()
	<-done
}

// take writes this process into the lease, if allowed, and returns the lease or nil. Like a real holder, it reads the
// lease only if the one that it holds is out of date.
func (c *Client) take(ctx context.Context, e Election, held *coordination.Lease,
	may func(coordination.LeaseSpec) bool) *coordination.Lease {
	ctx, cancel := context.WithTimeout(ctx, e.Renew)
	defer cancel()
	leases, now, seconds := c.Leases(e.Lease.Namespace), metav1.NowMicro(), int32(e.Duration/time.Second)
	if held != nil {
		held.Spec.RenewTime = &now
		if renewed := written(leases.Update(ctx, held)); renewed != nil {
			return renewed
		}
	}

	lease, err := leases.Get(ctx, e.Lease.Name)
	if apierrors.IsNotFound(err) {
		return written(leases.Create(ctx, &coordination.Lease{ObjectMeta: e.Lease, Spec: coordination.LeaseSpec{
			HolderIdentity: &e.Identity, LeaseDurationSeconds: &seconds, AcquireTime: &now, RenewTime: &now}}))
	}
	if err != nil || !may(lease.Spec) {
		return nil
	}
	if s := &lease.Spec; holder(*s) != e.Identity {
		transitions := int32(1)
		if s.LeaseTransitions != nil {
			transitions += *s.LeaseTransitions
		}
		s.HolderIdentity, s.AcquireTime, s.LeaseTransitions = &e.Identity, &now, &transitions
	}
	lease.Spec.LeaseDurationSeconds, lease.Spec.RenewTime = &seconds, &now
	return written(leases.Update(ctx, lease)) // refused if another one was faster
}

// written returns the stored lease, or nil after an error.
func written(lease *coordination.Lease, err error) *coordination.Lease {
	if err != nil {
		return nil
	}
	return lease
}

func holder(s coordination.LeaseSpec) string {
	if s.HolderIdentity == nil {
		return ""
	}
	return *s.HolderIdentity
}
