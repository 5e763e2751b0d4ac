package session_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/store"
)

// wantLocked expects a lock in the bucket or none, and returns it.
func (w world) wantLocked(want bool) *store.State {
	w.Helper()
	state, err := w.Bucket().Current(w.Context())
	w.Must(err)
	if locked := state != nil; locked != want {
		w.Fatalf("the bucket has a lock: %t, want %t", locked, want)
	}
	return state
}

// journal returns the text of the only journal.
func (w world) journal() string {
	w.Helper()
	all, err := w.Bucket().Journals(w.Context(), 2)
	if err != nil || len(all) != 1 {
		w.Fatalf("want one journal, got %d, %v", len(all), err)
	}

	unseal, err := w.Open().JournalDecrypter()
	w.Must(err)
	text, err := unseal(all[0].Encrypted)
	w.Must(err)
	return string(text)
}

func TestOnlyTheHolderOfTheLockChangesSomething(t *testing.T) {
	withFile(t, func(w world) {
		holder := w.Open(func(c *session.Config) { c.Redact = strings.NewReplacer("hunter2", "***").Replace })
		other := w.Open()
		ctx, lock := w.lock(holder)
		_, _, err := other.Lock(ctx)
		w.wantBool("a second run finds the estate busy", errors.Is(err, store.ErrBusy), true)

		for s, holds := range map[operation.Env]bool{holder: true, other: false} {
			w.wantBool("a change is allowed", s.BeforeChange(ctx) == nil, holds)
			w.wantBool("it counts as written", s.Wrote(), holds)
		}

		lock.Note(run.Event{Err: errors.New("the step got hunter2")})
		lock.Release(ctx, errors.New("the run got hunter2"))
		w.wantLocked(false)
		w.WantError(holder.BeforeChange(w.Context()), outcome.Failed, "lock is not held")
		w.Want("the step got ***", w.journal())
		w.Want("the run got ***", w.journal())
	})
}

func TestAnotherRunExplainsRefusalsButNoFailures(t *testing.T) {
	withFile(t, func(w world) {
		refusal := outcome.Refuse("refused", "", "")
		w.WantError(w.Open().OrBusy(w.Context(), refusal), outcome.Refused, "refused")

		ctx, lock := w.lock(w.Open())
		defer lock.Release(ctx, nil)
		for err, want := range map[error]bool{nil: false, errors.New("failed"): false, refusal: true, outcome.CannotTell("unknown", "", ""): true} {
			w.wantBool(fmt.Sprint(err, " becomes busy"), errors.Is(w.Open().OrBusy(ctx, err), store.ErrBusy), want)
		}
	})
}

func TestStepsInTheClusterCountAsWritten(t *testing.T) {
	failure := errors.New("the step fails")
	withFile(t, func(w world) {
		ctx, lock := w.lock(w.Open())
		defer lock.Release(ctx, nil)

		for _, c := range []struct {
			kind  blueprint.Kind
			err   error
			wrote bool
		}{
			{blueprint.KindServer, nil, false}, // its calls to Scaleway count instead
			{blueprint.KindMachine, nil, true},
			{blueprint.KindMachine, failure, false},
			{blueprint.KindAddOn, failure, true},
			{blueprint.KindRemovedNode, failure, true},
		} {
			s := w.Open()
			p := plan.Plan{Actions: []plan.Action{{Op: plan.Update, Step: blueprint.Step{ID: "step", Kind: c.kind}}}}
			do := func(context.Context, plan.Action) error { return c.err }
			w.WantError(s.Each(ctx, p, func(run.Event) {}, do), outcome.Failed, "lock is not held")

			s.Under(lock)
			w.wantBool("the plan fails", s.Each(ctx, p, func(run.Event) {}, do) != nil, c.err != nil)
			w.wantBool(fmt.Sprintf("%s with the error %v counts as written", c.kind, c.err), s.Wrote(), c.wrote)
		}
	})
}
