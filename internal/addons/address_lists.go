package addons

import (
	"context"
	"errors"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
)

// withholdListedHosts keeps the new hosts with cidrs or closed paths out of the Gateway and of the policy for
// Ingresses, because the running proxies would serve them to everybody. It returns the whole objects, which wait until
// each proxy is new. So the Gateway also lists a path as closed only when it is.
func (r *rollout) withholdListedHosts(ctx context.Context) (whole []*kube.Object, err error) {
	listed := func(h estate.EdgeHost) bool {
		return len(h.CIDRs) > 0 ||
			slices.ContainsFunc(r.paths.closed, func(c edgeingress.ClosedPath) bool { return c.Host == h.Name })
	}
	if r.name != estate.EdgeName || !slices.ContainsFunc(r.Estate.Edge.Hosts, listed) {
		return nil, nil
	}
	gateway := object.NewRef("gateway.networking.k8s.io/v1", "Gateway", estate.EdgeNamespace, estate.EdgeName)
	var have *kube.Object
	err = r.Insist(ctx, gateway.Object(), "was not read", forAnswer, func(ctx context.Context) (err error) {
		have, err = r.api.Find(ctx, gateway.Object())
		return err
	})
	if err != nil || have == nil {
		return nil, err
	}
	interim := *r.Estate
	interim.Edge.Hosts = slices.DeleteFunc(slices.Clone(interim.Edge.Hosts), func(h estate.EdgeHost) bool {
		return listed(h) && !hasListener(have, h.Name)
	})
	narrow, err := profile.Objects(&interim, estate.EdgeName, profile.Facts{ClosedPaths: r.paths.before})
	for _, o := range narrow {
		i := slices.IndexFunc(r.objects, func(own *kube.Object) bool { return object.RefOf(own) == object.RefOf(o) })
		if i >= 0 && (object.RefOf(o) == gateway || o.GetName() == edgeingress.Policy) {
			whole = append(whole, r.objects[i])
			r.objects[i] = o
		}
	}
	return whole, err
}

func hasListener(gateway *kube.Object, name string) bool {
	listeners, _, _ := unstructured.NestedSlice(gateway.Object, "spec", "listeners")
	return slices.ContainsFunc(listeners, func(listener any) bool {
		fields, _ := listener.(map[string]any)
		return fields["name"] == name
	})
}

// awaitOldProxies waits for those that are stopping: their Deployment no longer counts them, but they still answer.
func (r *rollout) awaitOldProxies(ctx context.Context, withheld []*kube.Object) error {
	if len(withheld) == 0 {
		return nil
	}
	namespace, selector := r.Estate.Edge.ProxyPods()
	return r.Insist(ctx, withheld[0], "was not completed", forAnswer, func(ctx context.Context) error {
		pods, err := r.api.List[core.Pod](ctx, kube.In(namespace), kube.WithLabels(selector))
		for _, p := range pods {
			if end := p.DeletionTimestamp; end != nil && time.Now().Before(end.Time) { // one on a dead node stays for ever
				return errors.New("the old proxy " + p.Name + " still runs")
			}
		}
		return err
	})
}
