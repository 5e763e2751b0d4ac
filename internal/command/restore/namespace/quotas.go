package namespace

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/addons/tenants"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// kindQuotas is the step that waits until the restored quotas are in force. A quota without a status admits everything.
const kindQuotas blueprint.Kind = "quotas"

const forQuota = 2 * time.Minute

// newQuotas returns the quotas that this run creates, or that an interrupted one has created.
func (s *Survey) newQuotas() []*kube.Object {
	return slices.DeleteFunc(slices.Concat(s.missing, s.begun), func(o *kube.Object) bool {
		return stageOf(o) != quotaStage
	})
}

// awaitQuota waits until a quota is in force, or does not exist because the cluster has refused it. With --partial, the
// restore continues without that.
func (s *Survey) awaitQuota(ctx context.Context, _ int, quota *kube.Object) error {
	uri := kube.ResourceQuotas.In(s.name()).Named(quota.GetName())

	var last error
	return pauses.Until(ctx, forQuota, func(ctx context.Context) (bool, error) {
		if last = unlessGone(tenants.CompleteQuota(ctx, s.API, uri)); last == nil {
			return true, nil
		}
		return false, nil
	}, func(after time.Duration) error {
		what := fmt.Sprintf("%s is not in force after %s", nameOf(quota), after)
		if s.Partial {
			s.warn(what + ", so the namespace might exceed it")
			return nil
		}

		return outcome.Fail(what+", so no workload was created", fmt.Sprint(last),
			advice.Sayf("look for the cause with `%s`, and run the command again; --partial continues without the quota",
				advice.Bastide("status", advice.Env)))
	})
}
