package upgrade

import (
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos"
)

// refuseUnknown refuses to change a version unless bastide knows that the result works, or a person has agreed.
// With an unknown Talos, that holds for Kubernetes too.
func (o Options) refuseUnknown(e *estate.Estate, p plan.Plan) error {
	if o.AllowUnknown || estate.UnknownVersion(e) == "" || !upgrades(p, blueprint.KindTalos, blueprint.KindKubernetes) {
		return nil
	}
	again := talos.UpgradeCommand(e)
	if o.To != "" {
		again = again.With("--to", o.To)
	}
	return outcome.Refuse(e.Name+" is not upgraded: this bastide does not know "+estate.UnknownVersion(e),
		"it cannot check what that version changes, and a finished upgrade has no way back",
		advice.Sayf("read its release notes, and then run `%s`; nothing was changed", again))
}
