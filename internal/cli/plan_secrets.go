package cli

import (
	"bastide/internal/plan"
	"bastide/internal/ui"
)

// revealPlan prints the changed values of a plan without masks. Markdown and JSON stay masked, because pipelines
// publish and store them.
func (a *app) revealPlan(p plan.Plan) error {
	if a.output == "json" || a.output == "markdown" {
		a.ui.Warn("--output " + a.output + " is always masked; omit it to see the secrets")
		return nil
	}

	text, err := ui.Unmasked(p)
	if err != nil {
		return err
	}
	return a.ui.Reveal("add-on", p.Estate, text)
}
