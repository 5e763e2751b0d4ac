package addons

import (
	"context"
	"errors"

	"bastide/internal/kube"
	"bastide/internal/poll/once"
)

// errReady ends the polling of an object that a watch has seen ready.
var errReady = errors.New("the object is ready")

// awaitObject polls an object until it is ready, because only that explains a wait and notices the excuses for it. A
// watch ends the wait between two polls.
func (r *rollout) awaitObject(ctx context.Context, o *kube.Object) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	var watching *once.Task[error]
	defer func() { watching.Stop() }()

	watch := func(ctx context.Context) error {
		return r.api.WatchUntil(ctx, o, func(have *kube.Object) bool {
			ready := lacks(have) == "" && r.ready(ctx, o) == nil // an event can come from a server's cache
			if ready {
				end(errReady)
			}
			return ready
		})
	}
	err := r.Insist(ctx, o, "is not ready", r.forStart(), func(poll context.Context) error {
		err := r.ready(poll, o)
		if err != nil && watching == nil && !final(err) {
			watching = once.Go(ctx, watch)
		}
		return err
	})
	if errors.Is(context.Cause(ctx), errReady) {
		return nil
	}
	return err
}
