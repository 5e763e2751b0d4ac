package workload

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// workloadWait is a wait for the workloads that left some nodes.
type workloadWait struct {
	drainer    *Drainer
	api        *kube.Client
	say        func(text string)
	failure    string                      // what the error says if the wait expires
	awaited    func(node string) bool      // whether the workloads of a node are waited for
	next       string                      // optional: a node that is drained next
	leaving    string                      // optional: a node that is deleted next
	removal    *removal                    // optional: its pods need other nodes
	beforeLook func(context.Context) error // optional: called before each look
	changed    bool                        // the node has its change, so the advice must not be to repeat the command
	readOnly   bool                        // it leaves the notes as they are, because the run may not hold the lock
}

// missingPods has one sentence for each workload that lacks ready pods.
type missingPods struct {
	own         []string // the owner's workloads, which fail the wait when its time is over
	delaying    []string // these only delay it, as those of tenants do
	unplaceable []string // no other node takes these, so the drain of the next node waits for them
	unconfirmed []string // no other node takes these either, which stops a removal
}

// awaited reports whether any of them keeps the wait going.
func (m missingPods) awaited() bool { return len(m.unconfirmed)+len(m.own)+len(m.delaying) > 0 }

// wait looks at the workloads until they are ready, for at most Limits.Drain.
func (w workloadWait) wait(ctx context.Context) error {
	why := []string{"the Kubernetes API did not answer"}
	var unconfirmed []string
	return w.drainer.Limits.Until(ctx, w.drainer.Limits.Drain, func(ctx context.Context) (bool, error) {
		missing, err := w.look(ctx)
		switch {
		case ctx.Err() != nil:
			return false, nil
		case err != nil:
			missing.own = []string{err.Error()}
		case w.removal != nil && w.removal.overdue(missing.unconfirmed):
			return false, w.removal.refusal(missing.unconfirmed)
		case !missing.awaited():
			return true, nil
		}
		why, unconfirmed = missing.own, missing.unconfirmed
		all := slices.Concat(missing.unconfirmed, missing.own, missing.delaying)
		w.say("waiting for " + words.Count(len(all), "workload") + " that moved: " + all[0])
		return false, nil
	}, func(after time.Duration) error {
		if len(unconfirmed) > 0 {
			return w.removal.refusal(unconfirmed)
		}
		if len(why) == 0 {
			return nil // the rest could only delay the wait
		}
		do := advice.Sayf("repair them, then %s; to go on without them, first run `%s`", w.drainer.again(), forgetNotes)
		if w.changed {
			do = advice.Sayf("repair them: for a day, no other node is drained until they are ready; "+
				"to go on without them, run `%s`", forgetNotes)
		}
		return outcome.Fail(fmt.Sprintf("%s after %s", w.failure, after), strings.Join(why, "\n"), do)
	})
}

// look says what the workloads lack now, and deletes those from the notes that are ready.
func (w workloadWait) look(ctx context.Context) (missingPods, error) {
	if w.beforeLook != nil {
		if err := w.beforeLook(ctx); err != nil {
			return missingPods{}, err
		}
	}
	notes, err := w.drainer.notes.read(ctx, w.api)
	if err != nil {
		return missingPods{}, err
	}
	counts := newCensus(w.api)
	var missing missingPods
	for _, node := range slices.Sorted(maps.Keys(notes)) {
		note := notes[node]
		if !w.awaited(node) || len(note.Workloads) == 0 {
			continue
		}
		kept, err := w.checkNote(ctx, counts, node, note, &missing)
		if err != nil {
			return missingPods{}, err
		}
		if len(kept) < len(note.Workloads) && !w.readOnly {
			// A failure does no harm, because a later run would find these workloads ready too.
			_ = w.drainer.notes.write(ctx, w.api, node, drainNote{At: note.At, Workloads: kept})
		}
	}
	if !missing.awaited() && len(missing.unplaceable) > 0 {
		if w.removal != nil {
			w.drainer.movesLate.Store(w.leaving, true)
		}
		w.say("no other node takes these pods now: " + strings.Join(missing.unplaceable, "; "))
	}
	slices.Sort(missing.own)
	missing.own = slices.Compact(missing.own)
	return missing, nil
}

// checkNote adds to missing what the workloads of one node lack, and returns those that stay in its note.
func (w workloadWait) checkNote(ctx context.Context, counts *census, node string, note drainNote,
	missing *missingPods) (kept []notedWorkload, err error) {
	if err := counts.readNodes(ctx); err != nil {
		return nil, err
	}
	c := noteCheck{workloadWait: w, counts: counts, node: node, missing: missing,
		age: time.Since(note.At).Abs()} // the note may be from a computer whose clock is ahead
	c.tenants, err = w.drainer.ReadTenants(ctx, w.api)
	if err != nil {
		return nil, err
	}

	_, exists := counts.nodes[node]
	_, c.inFile = w.drainer.node(node)
	c.absent = !exists || !c.inFile || node == w.leaving
	if exists && !c.inFile && w.leaving == "" {
		c.unfinished = fmt.Sprintf("the removal of %s is unfinished, so run `%s` first", node, advice.Up())
	}

	for _, m := range note.Workloads {
		keep, err := c.check(ctx, m)
		if err != nil {
			return nil, err
		}
		if keep {
			kept = append(kept, m)
		}
	}
	return kept, nil
}

// noteCheck is one look at the workloads of one node.
type noteCheck struct {
	workloadWait
	counts  *census
	tenants Tenants
	missing *missingPods

	node   string
	age    time.Duration // of its note
	inFile bool
	absent bool // it is deleted, or about to be

	unfinished string // says so if an earlier run has begun to remove it
}

// check records what a workload lacks, and reports whether it stays in the note. A tenant's workload is waited for only
// until tenants.drainTimeout has passed since the drain.
func (c noteCheck) check(ctx context.Context, m notedWorkload) (keep bool, _ error) {
	if m.Agent {
		return c.checkAgent(ctx, m.workload)
	}

	want := m.Ready
	if c.absent {
		want -= m.Pinned
	} else if c.changed && m.Pinned > 0 { // they stay in the note, so the drain of another node still waits for them
		want -= c.counts.withheld(ctx, m.workload, "")
	} else if c.next != "" && m.Pinned > 0 { // but not that of the node which has lost their disk
		want -= c.counts.withheld(ctx, m.workload, c.next)
	}
	state, unread := c.counts.placement(ctx, m, c.leaving)
	lack, err := c.counts.lacks(ctx, m.workload, want, c.leaving)
	limited := c.tenants.Limited(m.Namespace)
	if err := cmp.Or(unread, err); err != nil {
		if !limited { // a tenant can name any owner in its pods, also one that cannot be read
			return false, err
		}
		lack = shortage{why: m.String() + " could not be read"}
	}

	unplaced := state.unplaced > 0
	remedy := c.tenants.timeoutAdvice(m.Namespace).Text
	switch {
	case unplaced && c.absent && (m.planned() || m.Forced || state.expendable),
		unplaced && limited && c.age >= c.tenants.timeout:
		// Nothing waits for it, but the result and status name it.
	case limited && c.age >= c.tenants.timeout:
		if lack.why != "" {
			c.drainer.Warn(fmt.Sprintf(
				"a tenant's %s is not ready again after the drain of %s; bastide goes on without it", m, c.node))
		}
		return false, nil
	case unplaced && c.removal != nil && !limited:
		c.missing.unconfirmed = append(c.missing.unconfirmed,
			outcome.And(state.sentence(m.workload)+": "+state.why, remedy))
	case lack.unplaceable && c.leaving != "":
		c.missing.unplaceable = append(c.missing.unplaceable, lack.why)
	case lack.why != "" && limited:
		c.missing.delaying = append(c.missing.delaying, lack.why)
	case lack.why != "":
		c.missing.own = append(c.missing.own, outcome.And(outcome.And(lack.why, remedy), c.unfinished))
	case !unplaced && c.removal.awaitsScheduler(m, state):
		c.missing.delaying = append(c.missing.delaying, m.String()+" waits for the scheduler")
	default:
		awaitsNewNode := want < m.Ready && c.inFile
		awaitsScheduler := state.short && c.leaving != ""
		return unplaced || awaitsNewNode || awaitsScheduler, nil
	}
	return true, nil
}
