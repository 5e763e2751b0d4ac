package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/poll"
)

// awaitTurn waits until the cluster can do without one more node: the workloads that left other nodes are
// ready again, and the health checks of the file hold.
func (dr *Drainer) awaitTurn(ctx context.Context, api *kube.Client, k kube.Node, say func(text string)) error {
	if !Serves(k) || dr.Restoring { // after a restore, workloads are of another time
		return nil
	}
	w := returning{drainer: dr, api: api, say: say, failure: k.Name + " is not drained: workloads that left other nodes are not ready again",
		chosen: func(node string) bool { return node != k.Name && !dr.moves.isAway(node) },
		first:  func(ctx context.Context) error { return dr.uncordonBeforeTurn(ctx, api) }}
	if err := w.wait(ctx); err != nil {
		return err
	}
	return dr.awaitHealth(ctx, api, k.Name, say)
}

// Serves says that workloads lose something if the node goes. To wait before one that is down could hold up
// its repair. One that an interrupted run or the autoscaler has begun to empty has had its turn.
func Serves(n kube.Node) bool {
	return n.Ready && !n.CordonedHere() && !AutoscalerRemoves(n)
}

// uncordonBeforeTurn gives back the nodes that an interrupted run left cordoned. The pods of the next one need them.
func (dr *Drainer) uncordonBeforeTurn(ctx context.Context, api *kube.Client) error {
	dr.moves.cordons.Lock()
	defer dr.moves.cordons.Unlock()
	nodes, err := kube.List[core.Node](ctx, api, "/api/v1/nodes", nil)
	for _, item := range nodes {
		_, stays := dr.node(item.Name)
		if _, now := dr.emptied.Load(item.Name); err == nil && stays && !now && kube.NodeOf(item).CordonedHere() {
			err = cordon(ctx, api, item.Name, false)
		}
	}
	return err
}

// awaitReturn waits for the workloads of a node that is back. Now those can run that no other node takes.
func (dr *Drainer) awaitReturn(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	dr.moves.back(node)
	if !dr.moves.has(node) {
		return nil
	}
	return returning{drainer: dr, api: api, say: say, failure: node + " is back, but its workloads are not ready again", done: true,
		chosen: func(name string) bool { return name == node }}.wait(ctx)
}

// awaitElsewhere waits, before a node is deleted, for those of its workloads that other nodes take.
func (dr *Drainer) awaitElsewhere(ctx context.Context, api *kube.Client, node string, say func(text string)) error {
	if !dr.moves.has(node) {
		return nil
	}
	return returning{drainer: dr, api: api, say: say, failure: node + " is not deleted: its workloads are not ready on other nodes", leaving: node,
		chosen: func(name string) bool { return name == node }}.wait(ctx)
}

// AwaitReplaced waits for the workloads of the nodes that were deleted, and that this run has created again.
func (dr *Drainer) AwaitReplaced(ctx context.Context, replaced func(node string) bool, say func(text string)) error {
	api, err := dr.Connect()
	if err != nil {
		return err
	}
	defer api.Close()
	return returning{drainer: dr, api: api, say: say, chosen: replaced, done: true,
		failure: "the nodes are replaced, but their workloads are not ready again"}.wait(ctx)
}

// returning is a wait for the workloads that left some nodes.
type returning struct {
	drainer *Drainer
	api     *kube.Client
	say     func(text string)
	failure string
	chosen  func(node string) bool
	leaving string                      // optional: a node that is deleted next
	first   func(context.Context) error // optional: done at each look
	done    bool                        // the node has its change, which must not be repeated
	reads   bool                        // it leaves the notes as they are, because the run may not hold the lock
}

func (r returning) wait(ctx context.Context) error {
	why := []string{"the Kubernetes API did not answer"}
	return r.drainer.Limits.Until(ctx, r.drainer.Limits.Drain, func(ctx context.Context) error {
		short, ofTenants, err := r.look(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			short = []string{err.Error()}
		case len(short)+len(ofTenants) == 0:
			return poll.ErrStop
		}
		why = short
		all := slices.Concat(short, ofTenants)
		r.say("waiting for " + count(len(all), "workload") + " that moved: " + all[0])
		return nil
	}, func(after time.Duration) error {
		if len(why) == 0 {
			return nil // only tenants were waited for
		}
		do := "repair them, then " + r.drainer.again() + "; to go on without them, first run " + forgetMoves
		if r.done {
			do = "repair them: for a day, no other node is drained until they are ready; to go on without them, run " + forgetMoves
		}
		return outcome.Fail(fmt.Sprintf("%s after %s", r.failure, after), strings.Join(why, "\n"), do)
	})
}

// look says what the workloads lack, and deletes those from the notes that are ready. Those of tenants
// are listed apart, and count only until tenants.drainTimeout has passed since their drain.
func (r returning) look(ctx context.Context) (short, ofTenants []string, err error) {
	if r.first != nil {
		if err := r.first(ctx); err != nil {
			return nil, nil, err
		}
	}
	notes, err := r.drainer.moves.read(ctx, r.api)
	if err != nil {
		return nil, nil, err
	}
	now := newCensus(r.api)
	var homeless []string
	for _, node := range slices.Sorted(maps.Keys(notes)) {
		note := notes[node]
		if !r.chosen(node) || len(note.Workloads) == 0 {
			continue
		}
		if err := now.readNodes(ctx); err != nil {
			return nil, nil, err
		}
		tenants, err := r.drainer.ReadTenants(ctx, r.api)
		if err != nil {
			return nil, nil, err
		}
		_, exists := now.nodes[node]
		_, stays := r.drainer.node(node)
		absent := !exists || !stays || node == r.leaving
		rest := move{At: note.At}
		for _, m := range note.Workloads {
			want := m.Ready
			if absent {
				want -= m.Pinned
			}
			lack, err := now.lacks(ctx, m.workload, want, r.leaving)
			limited := tenants.Limited(m.Namespace)
			if err != nil && limited { // a tenant can name any owner in its pods, also one that cannot be read
				lack = shortage{why: m.String() + " could not be read"}
				err = nil
			}
			switch {
			case err != nil:
				return nil, nil, err
			case limited && time.Since(note.At).Abs() >= tenants.timeout: // the note may be of a machine with another clock
				if lack.why != "" {
					r.drainer.Warn(fmt.Sprintf("a tenant's %s is not ready again after the drain of %s; bastide goes on without it", m, node))
				}
				continue
			case lack.homeless && r.leaving != "": // the next node waits for it
				homeless = append(homeless, lack.why)
			case lack.why != "" && limited:
				ofTenants = append(ofTenants, lack.why)
			case lack.why != "":
				short = append(short, and(lack.why, tenants.advice(m.Namespace)))
			case want == m.Ready || !stays: // otherwise the rest of it waits for the new node
				continue
			}
			rest.Workloads = append(rest.Workloads, m)
		}
		if len(rest.Workloads) < len(note.Workloads) && !r.reads {
			_ = r.drainer.moves.write(ctx, r.api, node, rest) // a later run would find them ready too
		}
	}
	if len(short) == 0 && len(homeless) > 0 {
		r.say("no other node takes these pods now: " + strings.Join(homeless, "; "))
	}
	return slices.Compact(slices.Sorted(slices.Values(short))), ofTenants, nil
}
