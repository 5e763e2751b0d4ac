package talos

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

// Attachment finds out whether the gateway leads into the private network. Scaleway can report an attachment as ready
// without having plugged the gateway in.
type Attachment struct {
	c        *Cluster
	recreate func(context.Context) error // nil if this run cannot

	mu          sync.Mutex
	silentSince time.Time
	decided     bool // a node has answered, or the attachment was examined
}

// SeemsDead reports whether the bastion reaches neither any running node nor the API's load balancer.
func (a *Attachment) SeemsDead(ctx context.Context) bool {
	asked := slices.ContainsFunc(a.c.observed.sights, func(s sight) bool { return s.powered })
	return asked && a.surveyWasSilent() && a.balancerIsSilent(ctx)
}

func (a *Attachment) surveyWasSilent() bool {
	return a.recreate != nil && !slices.ContainsFunc(a.c.observed.sights, func(s sight) bool {
		return s.powered && !bypassesBastion(s.node, s.contact) && !silentBehindBastion(s.contact)
	})
}

// bypassesBastion reports whether a node has answered at its public address.
func bypassesBastion(n estate.Node, seen reach.Contact) bool {
	return n.Metal != nil && seen.State == reach.Maintenance
}

// silentBehindBastion reports whether the bastion has let bastide in, and nothing came from the node.
func silentBehindBastion(seen reach.Contact) bool {
	silent := seen.State == reach.Unreachable || seen.State == reach.Refusing
	return silent && seen.Hopeless == nil && seen.Leaf == nil
}

// note takes one look of a step at its node. It recreates the attachment, once, if nothing has answered for long.
func (a *Attachment) note(ctx context.Context, n estate.Node, seen reach.Contact) error {
	tellsNothing := seen.Hopeless != nil || bypassesBastion(n, seen)
	if tellsNothing || !a.due(seen) || !a.surveyWasSilent() || !a.balancerIsSilent(ctx) {
		return nil
	}

	a.c.Reach.Note(n.Name, "nothing in the private network answers, so the gateway is attached again")
	return a.recreate(ctx)
}

// due returns true at most once.
func (a *Attachment) due(seen reach.Contact) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.silentSince.IsZero() {
		a.silentSince = time.Now()
	}
	a.decided = a.decided || !silentBehindBastion(seen)
	if a.decided || time.Since(a.silentSince) < a.c.Reach.Limits.FirstAnswer {
		return false
	}

	a.decided = true
	return true
}

// promptly is how soon a load balancer without backends closes a connection. A bastion that accepts the channel before
// it connects needs longer to give up, because Linux asks for a neighbour's address for three seconds.
const promptly = 2 * time.Second

// balancerIsSilent compares the load balancer with an address that nobody has, because such a bastion also closes a
// channel at once if it has no route. It returns false if the bastion itself cannot be asked.
func (a *Attachment) balancerIsSilent(ctx context.Context) bool {
	answers, err := a.reacts(ctx, a.c.Reach.At().API, a.c.Reach.Limits.Contact)
	if aboutBastion(err) || ctx.Err() != nil {
		return false
	}

	alsoNobody, err := a.reacts(ctx, lastHost(a.c.estate.Network.CIDR.Prefix), promptly)
	return !aboutBastion(err) && (!answers || alsoNobody)
}

func aboutBastion(err error) bool {
	var dial interface{ AboutBastion() bool }
	return errors.As(err, new(*outcome.Error)) || (errors.As(err, &dial) && dial.AboutBastion())
}

// lastHost returns the address before the broadcast address. bastide books from the other end.
func lastHost(network netip.Prefix) netip.Addr {
	address := network.Addr()
	for network.Contains(address.Next().Next()) {
		address = address.Next()
	}
	return address
}

// reacts reports whether a connection opens within a limit, and promptly answers a request or closes.
func (a *Attachment) reacts(ctx context.Context, address netip.Addr, limit time.Duration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := a.c.Reach.Dial(ctx, "tcp", netip.AddrPortFrom(address, blueprint.APIPort).String())
	if err != nil {
		return false, err
	}
	defer func() { _ = conn.Close() }()

	impatience := time.AfterFunc(promptly, func() { _ = conn.Close() }) // an SSH channel has no deadlines
	_, _ = conn.Write([]byte("GET / HTTP/1.0\r\n\r\n"))
	_, _ = conn.Read(make([]byte, 1))
	return impatience.Stop(), nil
}
