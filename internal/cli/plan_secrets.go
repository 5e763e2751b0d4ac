package cli

import (
	"bastide/internal/plan"
	"bastide/internal/ui"
)

// revealPlan prints the changed values of a plan without masks. Markdown and JSON stay masked, because pipelines
// publish and store them.
func revealPlan(printer ui.Printer, output string, p plan.Plan) error {
	if output == "json" || output == "markdown" {
		printer.Warn("--output " + output + " is always masked; omit it to see the secrets")
		return nil
	}

	text, err := ui.Unmasked(p)
	if err != nil {
		return err
	}
	return printer.Reveal("add-on", p.Estate, text)
}
