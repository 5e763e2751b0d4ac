package session

import (
	"context"

	"bastide/internal/poll/once"
)

// Stage is a stage of a survey, during which its caller can read more.
type Stage int

// The stages after the cloud.
const (
	WithNodes  Stage = iota // as soon as the way to the nodes is open; the reading never opens it
	WithAddOns              // when the nodes have answered; the survey waits for the reading before it compares add-ons
)

// EarlyReading is an Early of any type.
type EarlyReading interface {
	Stop()
	begin(ctx context.Context, v *Survey, stage Stage)
}

// Early is a reading that a survey makes for its caller, who has to call Stop in the end. A survey that starts again
// drops the reading, so a result always belongs to the survey that the caller gets.
type Early[T any] struct {
	Stage Stage
	Read  func(context.Context, *Survey) *T

	task *once.Task[*T] // nil until its stage begins
}

func (e *Early[T]) begin(ctx context.Context, v *Survey, stage Stage) {
	if stage != e.Stage {
		return
	}

	e.task = once.Go(ctx, func(ctx context.Context) *T {
		if stage == WithNodes && !v.reached() {
			return nil
		}
		return e.Read(ctx, v)
	})
	if stage == WithAddOns {
		e.task.Wait()
	}
}

// Result waits for the reading, and cancels it if ctx ends first. It returns nil if the reading has not begun.
func (e *Early[T]) Result(ctx context.Context) *T {
	if e.task == nil {
		return nil
	}

	defer context.AfterFunc(ctx, e.task.Cancel)()
	return e.task.Wait()
}

// Stop cancels the reading, waits for it, and drops its result.
func (e *Early[T]) Stop() {
	e.task.Stop()
	e.task = nil
}
