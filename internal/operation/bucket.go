package operation

import (
	"context"

	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/store"
)

// EmptyBucket deletes all versions, delete markers and uploads in an application's bucket. Object
// storage deletes only empty buckets.
func EmptyBucket(ctx context.Context, s *session.Session, name string) error {
	client, _, err := objects.New(s.API())
	if err != nil {
		return err
	}
	return store.NewBucket(client, name).Empty(ctx, nil)
}

// emptying empties a bucket before it is deleted.
func (s Env) emptying(cloud run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if a.Op == plan.Delete {
			if err := EmptyBucket(ctx, s.Session, a.Step.Name); err != nil {
				return plan.Observed{}, err
			}
		}
		return cloud.Apply(ctx, a, known)
	}
}
