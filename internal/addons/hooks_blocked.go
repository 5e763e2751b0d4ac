package addons

import (
	"context"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// besideFence is how long a hook may run in the namespace of a fenced database, because it might not need that database.
const besideFence = time.Minute

// obstacleOfHook returns an error if a restore has left something that keeps a hook from finishing. Unlike a workload, a
// hook cannot be skipped, because the rest of its chart depends on it. hadItsChance says that it has failed, or has run
// for besideFence.
func (r *rollout) obstacleOfHook(ctx context.Context, hook *kube.Object, name string, hadItsChance bool) error {
	what := "the add-on " + r.name + " is not applied, because its " + name + " cannot finish"
	thenUp := advice.Sayf("when that is solved, run `%s`", advice.Up())

	if r.Lost.blocks(ctx, r.api, hook) || r.awaitsLeftOutStorage(ctx, hook) {
		return outcome.Fail(what, "its pod cannot get a volume",
			advice.Sayf("follow the advice of `%s`", advice.Bastide("status", advice.Env)).And(thenUp))
	}
	if !hadItsChance {
		return nil
	}

	fenced, _ := cnpg.ListFenced(ctx, r.api, hook.GetNamespace()) // after an error, the rollout keeps waiting
	if len(fenced) == 0 {
		return nil
	}
	return outcome.Fail(what, "the database "+fenced[0].Title+" is fenced", fenced[0].Next.And(thenUp))
}
