package edge

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// surveyedRecord is a record as it was last read. It is empty if the record did not exist.
func (r *Router) surveyedRecord(step blueprint.Step) blueprint.DNSRecord {
	record, _ := r.Cluster.Surveyed().Steps[step.ID].Spec.(blueprint.DNSRecord)
	return record
}

// surveyedTTL is the longest time to live of the edge's records when they were read; 0 without records. listed says
// whether one had the node's address.
func (r *Router) surveyedTTL(node string) (ttl time.Duration, listed bool) {
	for _, step := range r.Records {
		have := r.surveyedRecord(step)
		ttl = max(ttl, time.Duration(have.TTL)*time.Second)
		listed = listed || slices.Contains(have.Values, r.Cluster.Address(node).String())
		if len(have.Values) > 0 && have.TTL == 0 { // the addresses of this name have different times to live
			ttl = max(ttl, time.Duration(step.Spec.(blueprint.DNSRecord).TTL)*time.Second)
		}
	}
	return ttl, listed
}

// Listed says whether a record of the edge had the node's address when it was read.
func (r *Router) Listed(node string) bool {
	_, listed := r.surveyedTTL(node)
	return listed
}

// listedNow is Listed with the changes of this run.
func (r *Router) listedNow(node string) bool {
	if added, known := r.written.Load(r.Cluster.Address(node)); known {
		return added.(bool)
	}
	return r.Listed(node)
}

// point changes the records with Cloud.Point, and remembers the change.
func (r *Router) point(ctx context.Context, in []netip.Addr, out netip.Addr) (time.Duration, error) {
	ttl, err := r.Cloud.Point(ctx, r.Records, in, out)
	if err != nil {
		return ttl, err
	}

	r.written.Store(out, false)
	for _, address := range in {
		r.written.Store(address, true)
	}
	return ttl, nil
}

// inDNS says whether clients may know the address of a node. It may have left the file, and an interrupted run
// may have taken it out of the records a moment ago.
func (r *Router) inDNS(node string) bool {
	if r.Cloud == nil || len(r.Records) == 0 || !r.Cluster.Address(node).IsValid() {
		return false
	}
	pool, _, _ := r.Estate.ParseName(node)
	return r.Listed(node) || r.Estate.Edge.On(pool) || r.leftWithItsPool(node)
}

// leftWithItsPool reports whether a node still has the label of the edge, although the file has no such node any more.
func (r *Router) leftWithItsPool(node string) bool {
	stays := slices.ContainsFunc(r.Estate.Nodes(), func(n estate.Node) bool { return n.Name == node })
	return !stays && slices.ContainsFunc(r.Cluster.Observed(), func(n kube.Node) bool {
		return n.Name == node && n.Object.Labels[estate.EdgeLabel] != ""
	})
}

// leaveDNS waits until another node serves, takes the node's address out of the records, and waits until clients have
// forgotten it.
func (a *Absence) leaveDNS(ctx context.Context) error {
	r := a.router
	if _, forgotten := r.forgotten.Load(r.Cluster.Address(a.node)); forgotten {
		return nil
	}

	var ttl time.Duration
	var waiting string
	err := r.Pauses.Until(ctx, r.Limits.Turn, func(ctx context.Context) (done bool, err error) {
		ttl, waiting, err = a.tryLeaveDNS(ctx)
		for err == nil && len(a.successors.due) > 0 { // outside the turn, because it can take minutes
			if err = a.compareSuccessors(ctx); err == nil {
				ttl, waiting, err = a.tryLeaveDNS(ctx)
			}
		}

		switch {
		case err != nil:
			return false, err
		case waiting == "":
			return true, nil
		}
		a.say("waiting for another node of the edge: " + waiting)
		return false, nil
	}, func(after time.Duration) error {
		what := fmt.Sprintf("%s is left alone: no other node of the edge serves after %s", a.node, after)
		return outcome.Fail(what, waiting,
			advice.Sayf("repair that node, or take its pool out of edge.pools; then %s", r.Again))
	})
	a.warnOfSuccessors()
	if err != nil || ttl == 0 {
		return err
	}
	surveyed, _ := r.surveyedTTL(a.node)
	return awaitExpiry(ctx, max(ttl, surveyed), a.say)
}

// tryLeaveDNS returns how long to wait for clients, or else for which node to wait first. It changes nothing while
// successors are due for a comparison.
func (a *Absence) tryLeaveDNS(ctx context.Context) (ttl time.Duration, waiting string, err error) {
	r := a.router
	r.turn.Lock()
	defer r.turn.Unlock()

	if r.isAway(a.node) {
		return 0, a.node + " has another change first", nil
	}
	states, unread := r.readStates(ctx, proxyIfInstalled)
	if unread != nil { // the records alone decide, because this change may repair the API
		if i := slices.IndexFunc(r.nodes(), r.isAway); i >= 0 {
			return 0, r.nodes()[i] + " is not back yet", nil
		}
		ttl, err = a.removeAddress(ctx, nil)
		return ttl, "", err
	}
	own := states.of(a.node)
	others, waiting := a.otherNodes(states)
	switch {
	case !own.serves(): // clients lose nothing with this node, so nobody waits for them
		a.brokenBefore = own.ready
		_, err = a.removeAddress(ctx, others)
		return 0, "", err
	case a.findSuccessors(states):
		return 0, "", nil
	case len(others) > 0:
		ttl, err = a.removeAddress(ctx, others)
		return ttl, "", err
	case waiting == "":
		a.say("it stays in DNS, and the edge is down until it is back: no other node serves")
		a.begin()
	}
	return 0, waiting, nil
}

// otherNodes returns the addresses of the other nodes that serve, and describes one that probably will soon.
func (a *Absence) otherNodes(states nodeStates) (addresses []netip.Addr, expected string) {
	r := a.router
	for _, node := range r.nodes() {
		switch s := states.of(node); {
		case node == a.node:
		case r.isAway(node):
			expected = node + " is not back yet"
		case s.serves():
			addresses = append(addresses, r.Cluster.Address(node))
		case s.expected:
			expected = node + ": " + s.why
		}
	}
	return addresses, expected
}

// removeAddress begins the absence, and writes the records with the other addresses and without the node's.
func (a *Absence) removeAddress(ctx context.Context, others []netip.Addr) (ttl time.Duration, err error) {
	r := a.router
	a.begin()
	return r.point(ctx, others, r.Cluster.Address(a.node))
}

// inFlight is the time for requests that a client began just before it forgot an address.
const inFlight = 3 * time.Second

// awaitExpiry waits until clients have forgotten an address.
func awaitExpiry(ctx context.Context, ttl time.Duration, say func(text string)) error {
	say(fmt.Sprintf("out of DNS; waiting %s until clients have forgotten its address", ttl))
	return poll.Sleep(ctx, ttl+inFlight)
}

// enterDNS puts the node's address back if the node serves. With wait, it first gives the node time for that.
func (a *Absence) enterDNS(ctx context.Context, wait bool) error {
	r := a.router
	if wait {
		if err := r.awaitService(ctx, []string{a.node}, proxyIfInstalled, a.say); err != nil {
			return err
		}
	} else if states, err := r.readStates(ctx, proxyIfInstalled); err != nil || !states.of(a.node).serves() {
		a.say(fmt.Sprintf("it does not serve the edge; `%s` puts it into DNS when it does", advice.Up()))
		return nil //nolint:nilerr // it did not serve before either, or the caller has a failure to report
	}
	if err := r.awaitAnswers(ctx, []string{a.node}, nil, a.say); err != nil {
		return err
	}

	r.turn.Lock()
	defer r.turn.Unlock()
	if _, err := r.point(ctx, []netip.Addr{r.Cluster.Address(a.node)}, netip.Addr{}); err != nil {
		return err
	}
	a.say("back in DNS")
	return nil
}

// ChangeRecord lets change write a record of the edge when its new nodes serve. If the address of a node leaves
// the record, it then waits until clients have forgotten that address.
func (r *Router) ChangeRecord(ctx context.Context, step blueprint.Step, addresses map[string]netip.Addr,
	say func(text string), change func() error) error {
	have := r.surveyedRecord(step)
	want := step.Spec.(blueprint.DNSRecord)
	var entering []string
	var leaving []netip.Addr
	for node, address := range addresses {
		listed := slices.Contains(have.Values, address.String())
		wanted := slices.Contains(want.Nodes, node)
		switch {
		case wanted && (!listed || r.Cluster.Fresh(node) || !want.KeepsCheck(have)):
			entering = append(entering, node)
		case listed && !wanted:
			leaving = append(leaving, address)
		}
	}
	if len(entering) > 0 {
		slices.Sort(entering)
		if err := r.awaitService(ctx, entering, proxyRequired, say); err != nil {
			return err
		}
		if err := r.awaitFirstAnswers(ctx, entering, leaving, say); err != nil {
			return err
		}
	}
	if err := change(); err != nil {
		return err
	}
	for _, node := range entering {
		r.written.Store(addresses[node], true)
	}
	if len(leaving) == 0 {
		return nil
	}

	if err := awaitExpiry(ctx, time.Duration(max(have.TTL, want.TTL))*time.Second, say); err != nil {
		return err
	}
	for _, address := range leaving {
		r.forgotten.Store(address, true)
	}
	return nil
}
