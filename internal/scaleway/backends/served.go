package backends

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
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
func (c *Client) Served(ctx context.Context, patience time.Duration) ([]Served, error) {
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
func (c *Client) StillServed(ctx context.Context, listed []*lb.LB, patience time.Duration) ([]Served, error) {
	if len(listed) > 0 {
		all, err := c.servedBy(ctx, listed)
		if err == nil && len(all) > 0 && !slices.ContainsFunc(all, func(s Served) bool { return !s.Passed }) {
			return all, nil
		}
	}
	return c.Served(ctx, patience)
}

func (c *Client) served(ctx context.Context) ([]Served, error) {
	balancers, err := c.resources.ListBalancers(ctx, c.mark.Tags)
	if err != nil {
		return nil, err
	}
	return c.servedBy(ctx, balancers)
}

func (c *Client) servedBy(ctx context.Context, balancers []*lb.LB) (out []Served, err error) {
	for _, b := range balancers {
		if !c.mark.Ours(b) { // the cluster made it for a Service
			continue
		}
		var backends []*lb.Backend
		var stats []*lb.BackendServerStats
		err := api.All(ctx,
			func(ctx context.Context) (err error) {
				backends, err = c.resources.ListBackends(ctx, b.ID)
				return err
			},
			func(ctx context.Context) (err error) {
				stats, err = c.resources.ListBackendStats(ctx, b.ID)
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
			out = append(out, Served{Balancer: b.Name, Public: c.mark.Public(b), Server: addr, Port: ports[s.BackendID],
				Passed: s.ServerState == lb.BackendServerStatsServerStateRunning,
				State:  fmt.Sprintf("%s, health check %s", s.ServerState, s.LastHealthCheckStatus)})
		}
	}
	return out, nil
}

// AwaitHealthCheck waits until a server behind a load balancer passes its health check. If none does in time, it
// reports whether a check has failed.
func (c *Client) AwaitHealthCheck(
	ctx context.Context, balancer string, patience time.Duration,
) (passed, failed bool, err error) {
	for begun := time.Now(); ; {
		stats, err := c.resources.ListBackendStats(ctx, balancer)
		if err != nil {
			return false, false, err
		}
		for _, s := range stats {
			passed = passed || s.LastHealthCheckStatus == lb.BackendServerStatsHealthCheckStatusPassed
			failed = failed || s.LastHealthCheckStatus == lb.BackendServerStatsHealthCheckStatusFailed
		}
		waited := time.Since(begun)
		if passed || (waited > patience && failed) || waited > resources.ForLB {
			return passed, failed, nil
		}
		if err := api.Sleep(ctx, c.Pace.Next(waited)); err != nil {
			return false, false, err
		}
	}
}
