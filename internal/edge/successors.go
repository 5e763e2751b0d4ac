package edge

import (
	"context"
	"net/netip"
	"slices"
)

// successors are the nodes that enter DNS when another one leaves it, such as one that an interrupted run was still
// waiting for. They are compared first.
type successors struct {
	due, compared []string
	differences   []comparison // those that have outlasted the wait
}

// findSuccessors notes the serving nodes that are neither in DNS nor compared, and reports whether there are any.
func (a *Absence) findSuccessors(states nodeStates) bool {
	r := a.router
	a.successors.due = slices.DeleteFunc(slices.Clone(r.nodes()), func(node string) bool {
		settled := r.listedNow(node) || slices.Contains(a.successors.compared, node)
		return node == a.node || settled || r.isAway(node) || !states.of(node).serves()
	})
	return len(a.successors.due) > 0
}

// compareSuccessors compares the nodes that findSuccessors has noted.
func (a *Absence) compareSuccessors(ctx context.Context) error {
	s := &a.successors
	lasting, err := a.router.compare(ctx, s.due, []netip.Addr{a.router.Cluster.Address(a.node)}, a.say)
	if err != nil {
		return err
	}

	s.differences = append(s.differences, lasting...)
	s.compared = append(s.compared, s.due...)
	s.due = nil
	return nil
}

// warnOfSuccessors prints the lasting differences of the nodes that have entered DNS.
func (a *Absence) warnOfSuccessors() {
	for _, c := range a.successors.differences {
		if a.router.listedNow(c.node) {
			a.router.Warn(c.warning())
		}
	}
}
