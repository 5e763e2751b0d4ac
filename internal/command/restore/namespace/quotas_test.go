package namespace

import (
	"slices"
	"testing"

	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
)

func TestWorkloadsWaitUntilTheQuotaIsInForce(t *testing.T) {
	quota := reference("v1", "ResourceQuota", "shop", "limit")
	others := []*kube.Object{reference("policy/v1", "PodDisruptionBudget", "shop", "web"),
		reference("apps/v1", "Deployment", "shop", "web")}
	inForce := blueprint.ID(kindQuotas, "shop")

	for name, s := range map[string]*Survey{
		"a first run":           {missing: append([]*kube.Object{quota}, others...)},
		"after an interruption": {missing: others, begun: []*kube.Object{quota}},
	} {
		s.Content = Bare("shop")
		after := map[string][]string{}
		for _, a := range s.Plan(blueprint.Place{}).Actions {
			after[a.Step.ID] = a.After
		}

		for _, o := range others {
			if !slices.Contains(after[blueprint.ID(kindObjects, kindOf(o))], inForce) {
				t.Errorf("%s: %s does not wait for the quota: %v", name, nameOf(o), after)
			}
		}
		if len(s.begun) == 0 && !slices.Contains(after[inForce], blueprint.ID(kindObjects, "ResourceQuota")) {
			t.Errorf("%s: the wait begins before the quota exists: %v", name, after)
		}
	}
}
