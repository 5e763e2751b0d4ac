package upgrade

import (
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// OfVersions says whether a new version alone can put a step into a plan.
func OfVersions(a plan.Action) bool {
	kind := a.Step.Kind
	return (a.Op == plan.Update || a.Op == plan.Refuse) &&
		(slices.Contains(upgradeKinds, kind) || kind == blueprint.KindMachine || kind == blueprint.KindManifests ||
			blueprint.IsMaintainPod(a.Step))
}

// Besides names what an upgrade would change besides the versions.
func Besides(v *session.Survey) []string {
	others := v.Cluster.Lag().Others
	for _, a := range v.PlanBesideBrokenApplications().Actions {
		// it only waits
		unready := a.Step.Kind == blueprint.KindKubernetesNodes && len(a.Changes) == 1 && a.Changes[0].Attribute == "ready"
		if a.Op != plan.Keep && a.Op != plan.Wait && !unready && !OfVersions(a) {
			others = append(others, "the step "+a.Step.ID)
		}
	}
	const most = 5
	if len(others) > most {
		others = append(others[:most], "more")
	}
	return others
}

func (u *upgrade) onlyVersions(v *operation.Survey) error {
	if err := u.env.Reachable(v.Survey); err != nil {
		return err
	}
	if others := Besides(v.Survey); len(others) > 0 {
		return outcome.Refuse("the upgrade needs a person", "the plan also has "+strings.Join(others, "; "),
			advice.Sayf("run `%s`", advice.Bastide("upgrade", advice.Env)))
	}
	return nil
}
