package once

import "context"

// Task is a call that runs in the background, and that its owner can cancel.
type Task[T any] struct {
	Wait   func() T // returns the result when the call has ended
	Cancel func()
}

// Go calls f in the background, with a context that the task can cancel.
func Go[T any](ctx context.Context, f func(context.Context) T) *Task[T] {
	ctx, cancel := context.WithCancel(ctx)
	wait := Value(func() T { return f(ctx) })
	go wait()
	return &Task[T]{Wait: wait, Cancel: cancel}
}

// Stop cancels the call, and waits for it. A nil task has nothing to stop.
func (t *Task[T]) Stop() {
	if t != nil {
		t.Cancel()
		t.Wait()
	}
}
