package addons

import (
	"context"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// besideObstacle is how long a hook may run next to a fenced database or a lost volume, because it might need neither.
const besideObstacle = time.Minute

// obstacleOfHook returns an error if a restore has left something that keeps a hook from finishing. Unlike a workload,
// a hook cannot be skipped, because the rest of its chart depends on it. hadItsChance says that it has failed, or has
// run for besideObstacle.
func (r *rollout) obstacleOfHook(ctx context.Context, hook *kube.Object, name string, hadItsChance bool) error {
	what := "the add-on " + r.name + " is not applied, because its " + name + " cannot finish"
	thenUp := advice.Sayf("when that is solved, run `%s`", advice.Up())

	besideLoss := hadItsChance && r.Lost.InNamespaceOf(ctx, r.api, hook)
	if besideLoss || r.Lost.Blocks(ctx, r.api, hook) || r.awaitsLeftOutStorage(ctx, hook) {
		return outcome.Fail(what, "a pod in its namespace cannot get its volume",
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
