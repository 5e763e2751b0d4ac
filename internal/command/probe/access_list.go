package probe

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
)

// withPublicAPI is the variant with a public endpoint for admin.cidrs. The other experiments do not depend on that.
func (b *variant) withPublicAPI() (*variant, error) {
	e := *b.Estate
	e.Kubernetes.PublicAPI = &estate.PublicAPI{CIDRs: e.Admin.CIDRs}
	graph, err := session.Draft(&e)
	return &variant{lab: b.lab, probeSession: b.probeSession, estate: b.estate, graph: graph}, err
}

// endpointStep is a part of the public endpoint.
func (l *lab) endpointStep(kind blueprint.Kind) blueprint.Step {
	return l.endpoint.step(blueprint.ID(kind, l.endpoint.estate.PublicAPIBalancer()))
}

// accessList creates a public endpoint as up does, and leads it to the Talos API of the private Instance.
func accessList(ctx context.Context, l *lab) (answer, error) {
	b := l.endpoint
	closed := b.step(l.endpointStep(blueprint.KindLBFrontend).Spec.(blueprint.LBFrontend).Closed)
	if err := b.ensureDependencies(ctx, closed); err != nil {
		return answer{}, err
	}
	if _, err := b.ensure(ctx, closed); err != nil {
		return judgeRefusal(b.Cloud, "could not create a backend without servers", err)
	}
	m, err := l.bootInstance(ctx, Private) // through the bastion, so this machine is in admin.cidrs
	if err != nil {
		return answer{}, err
	}
	l.waitFor(ctx, "health-checks")
	if !m.served {
		return answer{}, inconclusiveError("no load balancer has reached the Instance; see health-checks")
	}
	backend := l.endpointStep(blueprint.KindLBBackend)
	if _, err := b.ensure(ctx, towardsTalos(backend, m.Address)); err != nil {
		return answer{}, err
	}
	ip, _ := l.Get(blueprint.PublicAPIAddress(b.estate))
	seen, err := listTrial{l, blueprint.AddressIn(ip.Spec)}.judge(ctx)
	_, open := b.Apply(ctx, towardsTalos(backend), l) // the list may not protect the Instance
	return seen, cmp.Or(err, open)
}

// listTrial connects to the public endpoint while its access list changes.
type listTrial struct {
	*lab
	address netip.Addr
}

// judge lists this machine, then only another address, and then this machine again. The last step shows that the list
// was the reason for the refusal.
func (t listTrial) judge(ctx context.Context) (answer, error) {
	for turn, listed := range []bool{true, false, true} {
		if err := t.list(ctx, listed); err != nil {
			return answer{}, err
		}
		err := t.retry(ctx, t.Limits.Health, func() error {
			if staysSilent(ctx, t.Limits.Pause, t.answers) == listed {
				return errors.New("the list is not in force")
			}
			return nil
		})
		switch {
		case ctx.Err() != nil:
			return answer{}, context.Cause(ctx)
		case err == nil:
		case !listed:
			return wrong("Talos answered through the load balancer, although this machine was not on its list")
		case turn == 0:
			return answer{}, inconclusiveError("a listed machine got no answer; your network may block port 6443")
		default:
			return wrong("this machine got no answer after it was put on the list again")
		}
	}
	return holds("a backend needed no servers, and Talos answered only while this machine was on the list")
}

// list admits admin.cidrs, or else only the load balancer's own address, which no client has.
func (t listTrial) list(ctx context.Context, admins bool) error {
	step := t.endpointStep(blueprint.KindLBFrontend)
	if !admins {
		showProgress(ctx, "limiting the load balancer's access list to "+t.address.String())
		spec := step.Spec.(blueprint.LBFrontend)
		spec.Allowed = []string{t.address.String() + "/32"}
		spec.Rules = []string{blueprint.AccessRule("allow", spec.Allowed...), spec.Rules[1]}
		step.Spec = spec
	}
	_, err := t.endpoint.Apply(ctx, step, t.lab)
	return err
}

// silentTries is how many connections in a row have to fail. A single one can fail while the load balancer takes its
// new list, or for a reason that has nothing to do with the list.
const silentTries = 3

// staysSilent reports whether none of several tries gets an answer.
func staysSilent(ctx context.Context, pause time.Duration, answers func(context.Context) bool) bool {
	for try := 1; !answers(ctx); try++ {
		if try == silentTries || api.Sleep(ctx, pause) != nil {
			return true
		}
	}
	return false
}

func (t listTrial) answers(ctx context.Context) bool {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, netip.AddrPortFrom(t.address, blueprint.APIPort).String())
	}
	_, err := reach.Unconfigured{Dial: dial, Address: t.address}.Hardware(ctx)
	return !errors.Is(err, reach.ErrSilent)
}
