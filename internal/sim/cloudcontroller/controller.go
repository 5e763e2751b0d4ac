// Package cloudcontroller plays scaleway-cloud-controller-manager v0.36.3, which the region
// cannot run: it tells Kubernetes about the servers of nodes, and makes load balancers for
// Services. Like the real one it has only the rights of its API key and service account.
package cloudcontroller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// Image is the repository of the program that this package plays.
const Image = "scaleway/scaleway-cloud-controller-manager"

const lease = "cloud-controller-manager"

// The real program's periods.
const (
	monitorPeriod = 5 * time.Second // between looks at nodes that are not ready
	refreshPeriod = 5 * time.Minute // between looks at the addresses of all nodes
)

// shortestPeriod keeps a fast region from asking all the time.
const shortestPeriod = time.Second

type controller struct {
	container.Process
	api     *kube.Client
	servers *instance.API
	metal   *baremetal.API
	ipam    *ipam.API
	lbs     *lb.ZonedAPI

	nodes    *kube.Followed[*core.Node]
	services *kube.Followed[*core.Service]
	balanced map[string]string    // by Service: what its load balancer was made for
	later    map[string]time.Time // by what failed: when to try again
}

// Run plays the program.
func Run(ctx context.Context, p container.Process) error {
	if !slices.Contains(p.Args, "--cloud-provider=scaleway") {
		return errors.New("--cloud-provider cannot be empty")
	}
	if !slices.Contains(p.Args, "--allow-untagged-cloud") && !slices.Contains(p.Args, "--allow-untagged-cloud=true") {
		return errors.New("no ClusterID found.  A ClusterID is required for the cloud provider to function properly.  " +
			"This check can be bypassed by setting the allow-untagged-cloud option")
	}
	cloud, err := client(p)
	if err != nil {
		return fmt.Errorf("could not init cloud provider %q: %w", "scaleway", err)
	}
	api, err := kube.New(p.Kubernetes)
	if err != nil {
		return err
	}
	scaled := func(d, least time.Duration) time.Duration { return max(p.Clock.Scale(d), least) }
	id := fmt.Sprintf("%s_%x", p.Pod, rand.Uint64())
	defer release(context.WithoutCancel(ctx), api, id)
	api.Lead(ctx, kube.Election{
		Lease: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: lease}, Identity: id,
		Duration: scaled(15*time.Second, 10*time.Second), Renew: scaled(10*time.Second, 7*time.Second), Retry: 2 * time.Second,
	}, func(ctx context.Context) {
		(&controller{Process: p, api: api, servers: instance.NewAPI(cloud), metal: baremetal.NewAPI(cloud), ipam: ipam.NewAPI(cloud), lbs: lb.NewZonedAPI(cloud)}).run(ctx)
	})
	return ctx.Err()
}

// release lets the next one lead at once. The real program does not do that, but its 15 s would
// take much longer than the region's time.
func release(ctx context.Context, api *kube.Client, id string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	all := api.Leases(metav1.NamespaceSystem)
	if l, err := all.Get(ctx, lease); err == nil && l.Spec.HolderIdentity != nil && *l.Spec.HolderIdentity == id {
		l.Spec.HolderIdentity = nil
		_, _ = all.Update(ctx, l) // otherwise it expires
	}
}

// client reads the environment as Scaleway's SDK does.
func client(p container.Process) (*scw.Client, error) {
	c, err := p.Scaleway("scaleway/ccm v0.36.3")
	if err != nil {
		return nil, err
	}
	if _, known := c.GetDefaultRegion(); !known {
		return nil, errors.New("region is required")
	}
	return c, nil
}

// run looks at all nodes and Services after each change.
func (c *controller) run(ctx context.Context) {
	c.nodes, c.services = kube.Follow(c.api.Nodes()), kube.Follow(c.api.Services(""))
	c.balanced, c.later = map[string]string{}, map[string]time.Time{}
	changed := make(chan struct{}, 1)
	if !kube.Start(ctx, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}, c.nodes, c.services) {
		return
	}
	period := max(c.Clock.Scale(monitorPeriod), shortestPeriod)
	for ctx.Err() == nil {
		// The real program does both at once. In this order, a Service always sees the old address of a node.
		for _, s := range c.services.All() {
			c.try(ctx, "service "+s.Namespace+"/"+s.Name, func() error { return c.keepService(ctx, s) })
		}
		for _, n := range c.nodes.All() {
			c.try(ctx, "node "+n.Name, func() error { return c.initialise(ctx, n.DeepCopy()) })
			c.try(ctx, "life of "+n.Name, func() error { return c.monitor(ctx, n) })
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(clock.UntilBeat(period)):
		}
	}
}

// try does something, and if it fails, again after a while.
func (c *controller) try(ctx context.Context, what string, do func() error) {
	if time.Now().Before(c.later[what]) {
		return
	}
	delete(c.later, what)
	if err := do(); err != nil && ctx.Err() == nil {
		c.Log("error syncing " + what + ": " + err.Error())
		c.later[what] = time.Now().Add(max(c.Clock.Scale(monitorPeriod), shortestPeriod) / 2)
	}
}

// event tells users what happened to an object.
func (c *controller) event(ctx context.Context, o kube.Object, kind, of, reason, text string) {
	namespace, now := cmp.Or(o.GetNamespace(), metav1.NamespaceDefault), metav1.Now()
	component := "cloud-controller-manager"
	if kind == "Service" {
		component = "service-controller"
	}
	_, err := c.api.Events(namespace).Create(ctx, &core.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: namespace, GenerateName: o.GetName() + "."},
		InvolvedObject: core.ObjectReference{APIVersion: "v1", Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID()},
		Type:           of, Reason: reason, Message: text, FirstTimestamp: now, LastTimestamp: now, Count: 1,
		Source: core.EventSource{Component: component},
	})
	if err != nil && ctx.Err() == nil {
		c.Log("Server rejected event: " + err.Error())
	}
}
