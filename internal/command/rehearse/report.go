package rehearse

import (
	"context"
	"fmt"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/rehearsal"
	"bastide/internal/ui/picture"
	"bastide/internal/ui/report"
)

// reportStage gives the report what is known before the region starts. The prices are those of
// bastide's table, not those of the simulated region.
func (a *Options) reportStage(e *estate.Estate, speed float64, story string) {
	if a.Page == nil {
		return
	}
	a.ToPage.Result("rehearsal", "", report.Rehearsal{Speed: speed, Story: story})
	if g, err := blueprint.Build(e, nil, e.ProjectKeys()); err == nil { // otherwise up says why
		a.ToPage.Result("map", "", picture.MapOf(e, plan.Make(g, plan.Live{}).Steps()))
		a.ToPage.Cost(price.Make(g, &plan.Live{}, price.Table()))
	}
}

// record passes the output of the next command to the report.
func (r *rehearser) record(title string, args []string) (end func(passed bool, messages string)) {
	r.play.Record = r.reads
	if r.Page == nil {
		return func(bool, string) {}
	}
	toPage, end := r.Page.Rehearse(args[0], title)
	r.play.Record = func(document []byte) {
		toPage(document)
		if r.reads != nil {
			r.reads(document)
		}
	}
	return end
}

// forRegion limits questions to the region, which are also asked after an interrupt.
const forRegion = 10 * time.Second

// reportAct notes what an act did to the estate. Its check, and those up to the next fault, are what followed.
func (r *rehearser) reportAct(ctx context.Context, act rehearsal.Act, at time.Time) {
	if r.Page == nil {
		return
	}
	var what []string
	if act.Faults != "" {
		what = r.rules(ctx)
	}
	for _, i := range act.Lose {
		what = append(what, r.file.Nodes()[i-1].Name+" is deleted with its disks")
	}
	if act.LoseEdge && r.play.EdgeLoss != nil {
		what = append(what, r.play.EdgeLoss.Node+" loses power")
	}
	if act.Harm != "" {
		what = append(what, act.Harm)
	}
	if act.Kill > 0 {
		what = append(what, fmt.Sprintf("bastide is killed each time it has finished %d steps", act.Kill))
	}
	last := r.checks[len(r.checks)-1]
	then := "✓ " + last.Name + " (" + last.Detail + ")"
	if !last.Passed {
		then = "✗ " + last.Name
	}
	if len(what) > 0 {
		r.played = append(r.played, report.Fault{At: at, What: strings.Join(what, "\n"), Then: then})
	} else if len(r.played) > 0 {
		r.played[len(r.played)-1].Then += "\n" + then
	}
}

func (r *rehearser) rules(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRegion)
	defer cancel()
	rules, err := r.play.Rules(ctx)
	if err != nil {
		return []string{"could not read the region's fault script: " + err.Error()}
	}
	return rules
}

// reportFaults tells the report the disaster or the user's fault script, and the calls that met a fault.
func (r *rehearser) reportFaults(ctx context.Context, verdict string) {
	if r.Page == nil || r.Fault == "" && r.Faults == "" {
		return
	}
	for _, fault := range r.played {
		r.ToPage.Result("fault", "", fault)
	}
	if r.Faults != "" {
		r.ToPage.Result("fault",
			"", report.Fault{What: "the fault script " + r.Faults + ":\n" + strings.Join(r.rules(ctx), "\n"), Then: verdict})
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRegion)
	defer cancel()
	hits, err := r.play.Hits(ctx)
	if err != nil {
		r.UI.Warn("the report omits the API calls that a fault affected: " + err.Error())
	}
	for _, h := range hits {
		r.ToPage.Result("fault", "", report.Fault(h))
	}
}
