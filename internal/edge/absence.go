package edge

import (
	"context"
	"slices"
)

// Absence is the time in which a node gets no visitors.
type Absence struct {
	router       *Router
	node         string
	say          func(text string)
	begun        bool // the node belongs to the edge, and other nodes have to wait for it
	brokenBefore bool // it was Ready and did not serve, so a reboot is no reason to expect that it will
	successors   successors
}

// Leave leads visitors away from a node, and waits until none comes any more. The last node that serves
// stays. The caller has to end the absence.
func (r *Router) Leave(ctx context.Context, node string, say func(text string)) (*Absence, error) {
	a := &Absence{router: r, node: node, say: say}
	var err error
	switch {
	case r.inDNS(node):
		err = a.leaveDNS(ctx)
	case r.usesBalancer():
		err = a.leaveBalancer(ctx)
	}
	if err != nil {
		a.End()
	}
	return a, err
}

// Resume leads visitors to a node again that an earlier run took out.
func (r *Router) Resume(ctx context.Context, node string, say func(text string)) error {
	a := &Absence{router: r, node: node, say: say, begun: r.inDNS(node) || r.usesBalancer()}
	return a.Return(ctx)
}

func (a *Absence) begin() {
	a.begun = true
	a.router.away.Store(a.node, true)
}

// End lets other nodes stop waiting for this one. Without Return, the next up leads visitors to it again.
func (a *Absence) End() {
	if a.begun {
		a.begun = false
		a.router.away.Delete(a.node)
	}
}

// Return waits until the node serves, and leads visitors to it again.
func (a *Absence) Return(ctx context.Context) error { return a.enter(ctx, !a.brokenBefore) }

// Undo is Return for a node that was not changed. It does not wait for the node to become ready.
func (a *Absence) Undo(ctx context.Context) error { return a.enter(ctx, false) }

func (a *Absence) enter(ctx context.Context, wait bool) error {
	defer a.End()
	switch {
	case !a.begun || ctx.Err() != nil:
		return nil
	case a.router.usesBalancer():
		return a.enterBalancer(ctx)
	case slices.Contains(a.router.nodes(), a.node):
		return a.enterDNS(ctx, wait)
	}
	return nil
}
