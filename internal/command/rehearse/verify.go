package rehearse

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/command/verify"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
)

// verify runs bastide verify. A failed check fails the rehearsal. One that could not run is listed, and if
// none could run, the rehearsal has no line for verify that could show a tick.
func (r *rehearser) verify(ctx context.Context) {
	if r.failed {
		return
	}
	args := []string{"verify", r.play.Stage.Env}
	from := r.play.Elapsed()
	recorded := r.record("verify", args)
	var found *ui.Verdict
	toPage := r.play.Record
	r.play.Record = func(document []byte) {
		var d struct {
			Type string
			ui.Verdict
		}
		if json.Unmarshal(document, &d) == nil && d.Type == "verdict" {
			found = &d.Verdict
		}
		if toPage != nil {
			toPage(document)
		}
	}
	code, words, err := r.play.Run(ctx, func(rehearsal.Event) {}, args...)
	r.play.Record = toPage
	passed := false
	detail := fmt.Sprintf("exit code %d: %s", code, r.cause(words))
	if err != nil {
		detail = err.Error()
	} else if found != nil {
		passed, detail, r.unverified = verified(code, *found, r.Nodes != "real")
	}
	recorded(passed, words)
	r.bars = append(r.bars, ui.Bar{Label: "verify", From: from, To: r.play.Elapsed(), Failed: !passed})
	if passed && len(found.Checks) == 0 {
		return
	}
	r.check("verify finds no fault", func() (bool, string) { return passed, detail })
}

// verified judges the verdict of verify.
func verified(
	code outcome.Code, v ui.Verdict, simulated bool,
) (passed bool, detail string, unverified []ui.NotRehearsed) {
	lines := []string{v.Sentence}
	for _, c := range v.Checks {
		if !c.Passed {
			lines = append(lines, c.Name+": "+c.Detail)
		}
	}
	do := fmt.Sprintf("run `%s` on the real estate", advice.Bastide("verify", advice.Env))
	var names []string
	for _, n := range v.NotChecked {
		if simulated && slices.Contains(verify.Checks(), n.What) { // a whole check, and not one of its lines
			names = append(names, n.What)
			continue
		}
		unverified = append(unverified, ui.NotRehearsed{What: "verify's check " + n.What, Why: n.Why, Do: do})
	}
	if len(names) > 0 {
		unverified = append(unverified,
			ui.NotRehearsed{
				What: "the checks that need a running pod (" + strings.Join(names, ", ") + ")",
				Why:  "simulated nodes run no containers", Do: do,
			})
	}
	return len(lines) == 1 && (code == outcome.Done || code == outcome.Unknown), strings.Join(lines, "; "), unverified
}
