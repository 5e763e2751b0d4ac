package up

import (
	"context"
	"slices"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
)

func deletesBuckets(classes []blueprint.Data) bool {
	return slices.Contains(classes, blueprint.DataBuckets)
}

// giveUpFormerBucket names the loss in a plan that deletes a bucket which was store.bucket before. It refuses if
// that bucket protects the estate.
func giveUpFormerBucket(ctx context.Context, s *session.Session, v *operation.Survey, data []blueprint.Data) error {
	if s == nil || !deletesBuckets(data) {
		return nil
	}

	buckets, err := session.OtherBackupBuckets(ctx, s, v.Inventory)
	if err != nil {
		return err
	}

	for _, former := range buckets {
		if err := giveUpBackups(ctx, s, v, former); err != nil {
			return err
		}
	}
	return nil
}

// giveUpBackups adds the loss of the backups to the step that deletes a former bucket. It refuses if the bucket
// protects the estate, or if the plan keeps the bucket.
func giveUpBackups(ctx context.Context, s *session.Session, v *operation.Survey, former *store.Store) error {
	protected, err := former.Protected(ctx)
	if err != nil {
		return err
	}
	if protected && !s.Estate.LiftsProtection() {
		return outcome.Refuse(s.Estate.Name+" is protected, so nothing was deleted", "its bucket "+former.Name+" says so",
			"if you mean to delete its backups, write protected: false in "+s.Estate.File+" and run the command again")
	}

	i := slices.IndexFunc(v.Planned.Actions, func(a plan.Action) bool {
		return a.Op == plan.Delete && a.Step.Kind == blueprint.KindBucket && a.Step.Name == former.Name
	})
	if i < 0 {
		return s.RefuseNewBucket(ctx, v.Survey, advice.Say("it cannot become one of services.buckets"))
	}

	deletion := &v.Planned.Actions[i]
	deletion.Losses = append(slices.Clip(deletion.Losses),
		plan.Loss{What: "all restore points and snapshots of etcd in", Nodes: []string{former.Name}})
	return nil
}
