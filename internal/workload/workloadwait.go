package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
)

// workloadWait is a wait for the workloads that left some nodes.
type workloadWait struct {
	drainer    *Drainer
	api        *kube.Client
	say        func(text string)
	failure    string                      // what the error says if the wait expires
	awaited    func(node string) bool      // whether the workloads of a node are waited for
	leaving    string                      // optional: a node that is deleted next
	beforeLook func(context.Context) error // optional: called before each look
	changed    bool                        // the node has its change, so the advice must not be to repeat the command
	readOnly   bool                        // it leaves the notes as they are, because the run may not hold the lock
}

// missingPods has one sentence for each workload that lacks ready pods.
type missingPods struct {
	own         []string // the owner's workloads, which fail the wait when its time is over
	ofTenants   []string // these only delay it
	unplaceable []string // no other node takes these, so the drain of the next node waits for them
}

// wait looks at the workloads until they are ready, for at most Limits.Drain.
func (w workloadWait) wait(ctx context.Context) error {
	why := []string{"the Kubernetes API did not answer"}
	return w.drainer.Limits.Until(ctx, w.drainer.Limits.Drain, func(ctx context.Context) error {
		missing, err := w.look(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			missing.own = []string{err.Error()}
		case len(missing.own)+len(missing.ofTenants) == 0:
			return poll.ErrStop
		}
		why = missing.own
		all := slices.Concat(missing.own, missing.ofTenants)
		w.say("waiting for " + count(len(all), "workload") + " that moved: " + all[0])
		return nil
	}, func(after time.Duration) error {
		if len(why) == 0 {
			return nil // only tenants were waited for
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
	if len(missing.own) == 0 && len(missing.unplaceable) > 0 {
		w.say("no other node takes these pods now: " + strings.Join(missing.unplaceable, "; "))
	}
	slices.Sort(missing.own)
	missing.own = slices.Compact(missing.own)
	return missing, nil
}

// checkNote adds to missing what the workloads of one node lack, and returns those that stay in its note. A tenant's
// workload counts only until tenants.drainTimeout has passed since the drain.
func (w workloadWait) checkNote(ctx context.Context, counts *census, node string, note drainNote,
	missing *missingPods) (kept []notedWorkload, err error) {
	if err := counts.readNodes(ctx); err != nil {
		return nil, err
	}
	tenants, err := w.drainer.ReadTenants(ctx, w.api)
	if err != nil {
		return nil, err
	}
	_, exists := counts.nodes[node]
	_, inFile := w.drainer.node(node)
	absent := !exists || !inFile || node == w.leaving
	for _, m := range note.Workloads {
		want := m.Ready
		if absent {
			want -= m.Pinned
		}
		lack, err := counts.lacks(ctx, m.workload, want, w.leaving)
		limited := tenants.Limited(m.Namespace)
		if err != nil && limited { // a tenant can name any owner in its pods, also one that cannot be read
			lack = shortage{why: m.String() + " could not be read"}
			err = nil
		}
		age := time.Since(note.At).Abs() // the note may be from a computer whose clock is ahead
		switch {
		case err != nil:
			return nil, err
		case limited && age >= tenants.timeout:
			if lack.why != "" {
				w.drainer.Warn(fmt.Sprintf(
					"a tenant's %s is not ready again after the drain of %s; bastide goes on without it", m, node))
			}
			continue
		case lack.unplaceable && w.leaving != "":
			missing.unplaceable = append(missing.unplaceable, lack.why)
		case lack.why != "" && limited:
			missing.ofTenants = append(missing.ofTenants, lack.why)
		case lack.why != "":
			missing.own = append(missing.own, and(lack.why, tenants.timeoutAdvice(m.Namespace).Text))
		case want == m.Ready || !inFile: // otherwise its pinned pods wait for the new node, so it stays in the note
			continue
		}
		kept = append(kept, m)
	}
	return kept, nil
}
