package addons

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Insist tries again until it works, while the reason is one that may pass.
func (r *rollout) Insist(
	ctx context.Context, o *kube.Object, failure string, limit time.Duration, try func(context.Context) error,
) error {
	failure = object.RefOf(o).String() + " " + failure
	var last error
	var told string
	err := wait.PollUntilContextTimeout(ctx, time.Second, limit, true, func(ctx context.Context) (bool, error) {
		err := try(ctx)
		if last == nil || err == nil || (ctx.Err() == nil && !errors.Is(err, context.DeadlineExceeded)) {
			// an earlier answer says more
			last = err
		}
		if err == nil || final(err) {
			return true, nil
		}
		if text := failure + " yet: " + why(o, last); text != told { // many objects can wait for minutes
			told = text
			r.Step(r.step, text)
		}
		return false, nil
	})
	if errors.Is(last, errNoStorage) && !errors.Is(ctx.Err(), context.Canceled) {
		cause := errors.Join(errNoStorage, context.Cause(ctx))
		return outcome.Fail("the add-on "+r.name+": "+failure, last.Error(), afterStorage).Because(cause)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && told != "" {
		return fmt.Errorf("%s: %w", told, ctx.Err())
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil && last == nil {
		return nil
	}
	return r.explain(o, failure, last)
}

// explain adds what the user can do to the last error about an object.
func (r *rollout) explain(o *kube.Object, failure string, last error) error {
	if unsafe, is := errors.AsType[*reclaim.RetainError](last); is {
		return outcome.Fail("the add-on "+r.name+" has stopped before a change that would delete a volume", unsafe.Error(),
			advice.Sayf("make sure that `%s` succeeds, then run the command again", unsafe.Binding.RetainCommand()))
	}

	do := adviceAfter(last, advice.Sayf("run `%s` again", advice.Up()))
	return outcome.Fail("the add-on "+r.name+": "+failure, why(o, last), do)
}

// final says that trying again does not help. A conflict is about fields that others set.
func final(err error) bool { return kube.Refused(err) || apierrors.IsConflict(err) }
