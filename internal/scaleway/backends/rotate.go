package backends

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// checked is how long a server that is back may take to pass its first health check.
const checked = time.Minute

// Rotate takes a server out of the Kubernetes API's load balancer, or puts it back and
// waits until it gets connections. The only one that passes its health check stays.
func (c *Client) Rotate(ctx context.Context, server netip.Addr, in bool) error {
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
func (c *Client) TakeOut(ctx context.Context, server netip.Addr) error {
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

// eachBalancer calls f with each of the estate's load balancers and its backends, but not with
// those that the cluster made for Services.
func (c *Client) eachBalancer(ctx context.Context, f func(*lb.LB, []*lb.Backend) error) error {
	all, err := c.resources.ListBalancers(ctx, c.mark.Tags)
	if err != nil {
		return err
	}
	for _, b := range all {
		if !c.mark.Ours(b) {
			continue
		}
		backends, err := c.resources.ListBackends(ctx, b.ID)
		if err == nil {
			err = f(b, backends)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *Client) turn(ctx context.Context, balancer, backend string, servers []string, in bool) error {
	return c.resources.OnBalancer(ctx, balancer, func(ctx context.Context) error {
		if in {
			add := &lb.ZonedAPIAddBackendServersRequest{Zone: c.Zone, BackendID: backend, ServerIP: servers}
			return errOf(c.balancers.AddBackendServers(add, scw.WithContext(ctx)))
		}
		remove := &lb.ZonedAPIRemoveBackendServersRequest{Zone: c.Zone, BackendID: backend, ServerIP: servers}
		return errOf(c.balancers.RemoveBackendServers(remove, scw.WithContext(ctx)))
	})
}
