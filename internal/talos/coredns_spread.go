package talos

import (
	"context"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll/once"
	"bastide/internal/workload/spread"
)

// dnsSpread gives CoreDNS the rule that keeps its pods on different nodes, or takes it away. In a running cluster, that
// is part of the step for manifests. A plan that could not see CoreDNS leaves it to the step that waits for the nodes.
type dnsSpread struct{ c *Cluster }

func (s dnsSpread) plan(ctx context.Context, api *kube.Client) (spread.DNSChange, error) {
	return spread.PlanDNS(ctx, api, s.c.estate, talosOwner)
}

// apply makes the change that is due, and waits until the new pods run.
func (s dnsSpread) apply(ctx context.Context, api *kube.Client) error {
	changed, err := s.set(ctx, api)
	if err == nil && changed != nil {
		err = s.c.rolledOut(ctx, api, manifested{Object: changed})
	}
	if err == nil {
		return nil
	}

	describe := advice.Kubectl("describe", "-n", spread.DNS.Namespace, "deployment/"+spread.DNS.Name)
	return outcome.Fail("the pods of CoreDNS do not have their new placement", "",
		advice.Sayf("look at it with `%s`, then run the command again", describe)).Because(err)
}

// catchUp makes the change if the plan could not see CoreDNS, as in a new or restored cluster. A failure must not stop
// a recovery, so it is only a warning.
func (s dnsSpread) catchUp(ctx context.Context) {
	if s.c.dnsChange != spread.DNSUnknown {
		return
	}

	api, err := s.c.Reach.Kubernetes()
	if err == nil {
		defer api.Close()
		_, err = s.set(ctx, api)
	}
	if err != nil && ctx.Err() == nil {
		s.c.Drainer.Warn("the pods of CoreDNS may share a node until the next up: " + err.Error())
	}
}

// set makes the change that is due, and returns the Deployment. It returns nil if none was due.
func (s dnsSpread) set(ctx context.Context, api *kube.Client) (changed *kube.Object, _ error) {
	var last error
	err := s.c.Reach.Until(ctx, s.c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		var change spread.DNSChange
		if change, last = s.plan(ctx, api); change.Due() {
			changed, last = change.Apply(ctx, api)
		}

		switch {
		case last == nil:
			return true, nil
		case kube.Refused(last):
			return false, last
		}
		return false, nil
	}, func(time.Duration) error { return last })
	return changed, err
}

// finder is Find of a client.
type finder func(*kube.Object) (*kube.Object, error)

// findingDNS returns a finder that begins to read CoreDNS now. In most clusters, no other object of Talos has images.
func findingDNS(ctx context.Context, api *kube.Client) (_ finder, stop func()) {
	dns := &kube.Object{}
	dns.SetAPIVersion("apps/v1")
	dns.SetKind("Deployment")
	dns.SetNamespace(spread.DNS.Namespace)
	dns.SetName(spread.DNS.Name)

	ctx, cancel := context.WithCancel(ctx)
	await := once.Start(func() (*kube.Object, error) { return api.Find(ctx, dns) })
	stop = func() {
		cancel()
		_, _ = await()
	}

	return func(o *kube.Object) (*kube.Object, error) {
		if o.GetKind() == dns.GetKind() && o.GetNamespace() == dns.GetNamespace() && o.GetName() == dns.GetName() {
			return await()
		}
		return api.Find(ctx, o)
	}, stop
}
