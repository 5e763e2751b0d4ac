package scaleway

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// Served is a server behind one of the estate's load balancers, as the health
// check found it last.
type Served struct {
	Balancer string
	Public   bool // it is the public endpoint
	Server   netip.Addr
	Port     int
	Passed   bool
	State    string // "stopped, health check failed"
}

// Served asks the load balancers which of their servers get connections. Those
// that began to listen just now have patience's time to pass a check.
func (c *Cloud) Served(ctx context.Context, patience time.Duration) ([]Served, error) {
	for begun := time.Now(); ; {
		all, err := c.served(ctx)
		waited := time.Since(begun)
		if err != nil || waited >= patience || !slices.ContainsFunc(all, func(s Served) bool { return !s.Passed }) {
			return all, err
		}
		if err := api.Sleep(ctx, c.Pace.Next(waited)); err != nil {
			return all, err
		}
	}
}

// StillServed is Served for the load balancers of an inventory, which it lists again only if something is amiss.
func (c *Cloud) StillServed(ctx context.Context, inv *Inventory, patience time.Duration) ([]Served, error) {
	if inv.listings != nil {
		all, err := c.servedBy(ctx, inv.listings.balancers)
		if err == nil && len(all) > 0 && !slices.ContainsFunc(all, func(s Served) bool { return !s.Passed }) {
			return all, nil
		}
	}
	return c.Served(ctx, patience)
}

func (c *Cloud) served(ctx context.Context) ([]Served, error) {
	balancers, err := c.resources().ListBalancers(ctx, c.markTags())
	if err != nil {
		return nil, err
	}
	return c.servedBy(ctx, balancers)
}

func (c *Cloud) servedBy(ctx context.Context, balancers []*lb.LB) (out []Served, err error) {
	for _, b := range balancers {
		if !c.marked(b.Tags) || stepOf(b.Tags) == "" { // the cluster made it for a Service
			continue
		}
		var backends []*lb.Backend
		var stats []*lb.BackendServerStats
		err := api.All(ctx,
			func(ctx context.Context) (err error) {
				backends, err = c.resources().ListBackends(ctx, b.ID)
				return err
			},
			func(ctx context.Context) (err error) {
				stats, err = c.resources().ListBackendStats(ctx, b.ID)
				return err
			})
		if err != nil {
			return out, err
		}
		ports := map[string]int{}
		for _, backend := range backends {
			ports[backend.ID] = int(backend.ForwardPort)
		}
		for _, s := range stats {
			if port := ports[s.BackendID]; port != blueprint.APIPort && port != blueprint.TrustPort { // a backend of the user's
				continue
			}
			addr, _ := netip.ParseAddr(s.IP)
			out = append(out, Served{Balancer: b.Name, Public: isPublicAPI(c, b), Server: addr, Port: ports[s.BackendID],
				Passed: s.ServerState == lb.BackendServerStatsServerStateRunning,
				State:  fmt.Sprintf("%s, health check %s", s.ServerState, s.LastHealthCheckStatus)})
		}
	}
	return out, nil
}

// eachBalancer calls f with each of the estate's load balancers and its backends, but not with
// those that the cluster made for Services.
func (c *Cloud) eachBalancer(ctx context.Context, f func(*lb.LB, []*lb.Backend) error) error {
	all, err := c.resources().ListBalancers(ctx, c.markTags())
	if err != nil {
		return err
	}
	for _, b := range all {
		if !c.marked(b.Tags) || stepOf(b.Tags) == "" {
			continue
		}
		backends, err := c.resources().ListBackends(ctx, b.ID)
		if err == nil {
			err = f(b, backends)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checked is how long a server that is back may take to pass its first health check.
const checked = time.Minute

// Rotate takes a server out of the Kubernetes API's load balancer, or puts it back and
// waits until it gets connections. The only one that passes its health check stays.
func (c *Cloud) Rotate(ctx context.Context, server netip.Addr, in bool) error {
	if !in {
		all, err := c.served(ctx)
		other := func(s Served) bool { return s.Passed && !s.Public && s.Port == blueprint.APIPort && s.Server != server }
		if err != nil || !slices.ContainsFunc(all, other) {
			return err
		}
	}
	err := c.eachBalancer(ctx, func(b *lb.LB, backends []*lb.Backend) error {
		for _, backend := range backends {
			if backend.ForwardPort != blueprint.APIPort || slices.Contains(backend.Pool, server.String()) == in {
				continue
			}
			if err := c.turn(ctx, b.ID, backend.ID, []string{server.String()}, in); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil && in {
		_, err = c.Served(ctx, checked)
	}
	return err
}

// TakeOut takes a server out of all the estate's load balancers, for good.
func (c *Cloud) TakeOut(ctx context.Context, server netip.Addr) error {
	return c.eachBalancer(ctx, func(b *lb.LB, backends []*lb.Backend) error {
		for _, backend := range backends {
			if !slices.Contains(backend.Pool, server.String()) {
				continue
			}
			if err := c.turn(ctx, b.ID, backend.ID, []string{server.String()}, false); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *Cloud) turn(ctx context.Context, balancer, backend string, servers []string, in bool) error {
	return c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
		if in {
			add := &lb.ZonedAPIAddBackendServersRequest{Zone: c.Zone, BackendID: backend, ServerIP: servers}
			return errOf(c.balancers.AddBackendServers(add, scw.WithContext(ctx)))
		}
		remove := &lb.ZonedAPIRemoveBackendServersRequest{Zone: c.Zone, BackendID: backend, ServerIP: servers}
		return errOf(c.balancers.RemoveBackendServers(remove, scw.WithContext(ctx)))
	})
}
