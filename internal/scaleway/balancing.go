package scaleway

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// named finds the one of a load balancer's backends or frontends that is ours.
// They carry no tags: under a load balancer that is ours the name is the mark, and
// where none has it, the only one on its port was renamed.
func named[T any](all []T, name string, port int, about func(T) (string, int32)) (T, bool) {
	var onPort []T
	for _, v := range all {
		has, at := about(v)
		if has == name {
			return v, true
		}
		if int(at) == port && has != blueprint.TrustName(name) && blueprint.TrustName(has) != name {
			onPort = append(onPort, v)
		}
	}
	if len(onPort) == 1 {
		return onPort[0], true
	}
	var none T
	return none, false
}

func aboutBackend(b *lb.Backend) (string, int32)   { return b.Name, b.ForwardPort }
func aboutFrontend(f *lb.Frontend) (string, int32) { return f.Name, f.InboundPort }

// applyBackend makes a set of control plane nodes that a port leads to.
func (c *Cloud) applyBackend(ctx context.Context, j job, want blueprint.LBBackend) (plan.Observed, error) {
	balancer, err := j.id(want.LoadBalancer)
	if err != nil {
		return plan.Observed{}, err
	}
	b, err := api.Ensure(ctx, c.Caller, resources.ForLB,
		func(ctx context.Context) (*lb.Backend, bool, error) {
			all, err := c.resources().ListBackends(ctx, balancer)
			b, found := named(all, j.step.Name, want.Port, aboutBackend)
			return b, found, err
		},
		func(ctx context.Context) (b *lb.Backend, err error) {
			err = c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) (err error) {
				b, err = c.balancers.CreateBackend(&lb.ZonedAPICreateBackendRequest{Zone: c.Zone, LBID: balancer, Name: want.Name,
					ForwardProtocol: blueprint.Protocol, ForwardPort: int32(want.Port), ForwardPortAlgorithm: blueprint.Algorithm,
					StickySessions: blueprint.Stickiness, HealthCheck: healthCheck(want), ServerIP: addrsText(want.Servers),
					ProxyProtocol: blueprint.ProxyProtocol, OnMarkedDownAction: blueprint.OnMarkedDown,
					TimeoutServer: lasting(blueprint.IdleTimeout), TimeoutConnect: lasting(blueprint.DialTimeout),
					TimeoutTunnel: lasting(blueprint.IdleTimeout),
					TimeoutQueue:  scw.NewDurationFromTimeDuration(0), MaxRetries: scw.Int32Ptr(blueprint.Retries),
					RedispatchAttemptCount: scw.Int32Ptr(blueprint.Redispatch)}, scw.WithContext(ctx))
				return err
			})
			return b, err
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if err := c.correctBackend(ctx, balancer, b, want); err != nil {
		return plan.Observed{}, err
	}
	return j.done(b.ID, string(c.Zone), present, want), nil
}

// transientDelay is what the official OpenTofu provider takes for the default. The
// API leaves empty what is not sent, and an imported backend would then not plan to zero.
const transientDelay = 500 * time.Millisecond

func lasting(d time.Duration) *time.Duration { return &d }

func healthCheck(want blueprint.LBBackend) *lb.HealthCheck {
	return &lb.HealthCheck{Port: int32(want.Port), CheckDelay: lasting(blueprint.CheckDelay), CheckTimeout: lasting(blueprint.CheckTimeout),
		CheckMaxRetries: blueprint.CheckRetries, TransientCheckDelay: scw.NewDurationFromTimeDuration(transientDelay),
		TCPConfig: &lb.HealthCheckTCPConfig{}}
}

// correctBackend changes what differs, each with the call that changes only
// that. A load balancer's PUT resets what it does not name, so all is named.
func (c *Cloud) correctBackend(ctx context.Context, balancer string, b *lb.Backend, want blueprint.LBBackend) error {
	have := backendSpec(b)
	if have.Name != want.Name || have.Port != want.Port || have.Forwarding != want.Forwarding || have.Retries != want.Retries ||
		have.Timeouts != want.Timeouts {
		if err := c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
			return errOf(c.balancers.UpdateBackend(&lb.ZonedAPIUpdateBackendRequest{Zone: c.Zone, BackendID: b.ID, Name: want.Name,
				ForwardProtocol: blueprint.Protocol, ForwardPort: int32(want.Port), ForwardPortAlgorithm: blueprint.Algorithm,
				StickySessions: blueprint.Stickiness, ProxyProtocol: blueprint.ProxyProtocol, OnMarkedDownAction: blueprint.OnMarkedDown,
				TimeoutServer: lasting(blueprint.IdleTimeout), TimeoutConnect: lasting(blueprint.DialTimeout),
				TimeoutTunnel: lasting(blueprint.IdleTimeout),
				TimeoutQueue:  scw.NewDurationFromTimeDuration(0), MaxRetries: scw.Int32Ptr(blueprint.Retries),
				RedispatchAttemptCount: scw.Int32Ptr(blueprint.Redispatch)}, scw.WithContext(ctx)))
		}); err != nil {
			return err
		}
	}
	if !slices.Equal(addrsText(have.Servers), addrsText(want.Servers)) {
		if err := c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
			return errOf(c.balancers.SetBackendServers(&lb.ZonedAPISetBackendServersRequest{Zone: c.Zone, BackendID: b.ID,
				ServerIP: addrsText(want.Servers)}, scw.WithContext(ctx)))
		}); err != nil {
			return err
		}
	}
	if have.Check == want.Check {
		return nil
	}
	h := healthCheck(want)
	return c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
		return errOf(c.balancers.UpdateHealthCheck(&lb.ZonedAPIUpdateHealthCheckRequest{Zone: c.Zone, BackendID: b.ID, Port: h.Port,
			CheckDelay: h.CheckDelay, CheckTimeout: h.CheckTimeout, CheckMaxRetries: h.CheckMaxRetries, TransientCheckDelay: h.TransientCheckDelay,
			TCPConfig: h.TCPConfig}, scw.WithContext(ctx)))
	})
}

func (c *Cloud) applyFrontend(ctx context.Context, j job, want blueprint.LBFrontend) (plan.Observed, error) {
	balancer, err1 := j.id(want.LoadBalancer)
	backend, err2 := j.id(want.Backend)
	first, err3 := j.id(cmp.Or(want.Closed, want.Backend))
	if err := cmp.Or(err1, err2, err3); err != nil {
		return plan.Observed{}, err
	}
	f, err := api.Ensure(ctx, c.Caller, resources.ForLB,
		func(ctx context.Context) (*lb.Frontend, bool, error) {
			all, err := c.resources().ListFrontends(ctx, balancer)
			f, found := named(all, j.step.Name, want.Port, aboutFrontend)
			return f, found, err
		},
		func(ctx context.Context) (f *lb.Frontend, err error) {
			err = c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) (err error) {
				f, err = c.balancers.CreateFrontend(&lb.ZonedAPICreateFrontendRequest{Zone: c.Zone, LBID: balancer, Name: want.Name,
					InboundPort: int32(want.Port), BackendID: first, TimeoutClient: &want.Idle}, scw.WithContext(ctx))
				return err
			})
			return f, err
		})
	if err == nil && want.Closed != "" {
		err = accessList{c, balancer, f.ID}.set(ctx, want)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	if int(f.InboundPort) != want.Port || f.Backend == nil || f.Backend.ID != backend || f.Name != want.Name ||
		orZero(f.TimeoutClient) != want.Idle {
		err = c.resources().OnBalancer(ctx, balancer, func(ctx context.Context) error {
			return errOf(c.balancers.UpdateFrontend(&lb.ZonedAPIUpdateFrontendRequest{Zone: c.Zone, FrontendID: f.ID, Name: want.Name,
				InboundPort: int32(want.Port), BackendID: backend, TimeoutClient: &want.Idle}, scw.WithContext(ctx)))
		})
	}
	if err == nil {
		err = accessList{c, balancer, f.ID}.fence(ctx, want.Denied)
	}
	return j.done(f.ID, string(c.Zone), present, want), err
}

// backendSpec is a backend in the blueprint's terms, without its balancer.
func backendSpec(b *lb.Backend) blueprint.LBBackend {
	spec := blueprint.LBBackend{Name: b.Name, Port: int(b.ForwardPort), Check: "none",
		Forwarding: blueprint.ForwardingText(string(b.ForwardProtocol), string(b.ForwardPortAlgorithm), string(b.StickySessions),
			string(b.ProxyProtocol), string(b.OnMarkedDownAction)),
		Retries:  blueprint.RetryText(int(orZero(b.MaxRetries)), int(orZero(b.RedispatchAttemptCount))),
		Timeouts: blueprint.TimeoutsText(orZero(b.TimeoutServer), orZero(b.TimeoutConnect), orZero(b.TimeoutTunnel))}
	for _, s := range b.Pool {
		if addr, err := netip.ParseAddr(s); err == nil {
			spec.Servers = append(spec.Servers, addr)
		}
	}
	if h := b.HealthCheck; h != nil {
		kind := "another check"
		if h.TCPConfig != nil {
			kind = blueprint.Protocol
		}
		spec.Check = blueprint.CheckText(kind, int(h.Port), orZero(h.CheckDelay), orZero(h.CheckTimeout), int(h.CheckMaxRetries))
	}
	return spec
}
