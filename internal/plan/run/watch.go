package run

import (
	"context"

	"bastide/internal/plan"
)

// Watcher is called before each try of a step, which waits for it. Its result is called when that try has ended.
// Unlike events, it also hears when a step that was put off goes on. It is called from many goroutines.
type Watcher func(context.Context, plan.Action) (ended func())

type watcherKey struct{}

// Watching gives a watcher to all walks that run with the context.
func Watching(ctx context.Context, w Watcher) context.Context {
	return context.WithValue(ctx, watcherKey{}, w)
}

func begin(ctx context.Context, a plan.Action) (ended func()) {
	if w, is := ctx.Value(watcherKey{}).(Watcher); is {
		return w(ctx, a)
	}
	return func() {}
}
