package dataloss

import (
	"context"
	"slices"
	"strings"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
	"bastide/test/dataloss/surface"
)

// edit applies a new checkout.
func (p *Player) edit(ctx context.Context, step script.Step) error {
	name := step.Words()[1]
	versions := surface.Edits[name]
	patch := versions[step.Number("to")%len(versions)]
	noDatabase := strings.Contains(patch, "postgres") && p.ledger.Last().Values[ledger.Database] == ledger.Removed
	noPod := name == "pod" && p.Pod == nil
	noCalendar := p.RealClock && strings.Contains(patch, "daily")
	noSecondReplica := p.RealClock && name == "replica"
	if noDatabase || noPod || noCalendar || noSecondReplica {
		return errImpossible
	}

	applications := ""
	if p.Pod != nil {
		applications = "{name: shop, files: [shop.yaml]},"
		if _, err := p.Pod.Mount(ctx, false); err != nil { // so that it has old settings afterwards
			return err
		}
	}
	edited, err := p.checkouts.branch(strings.ReplaceAll(patch, "$SHOP", applications))
	if err != nil {
		return err
	}

	o, err := p.command(ctx, []string{"up", edited.dir}, step.Fault(), ledger.Restore{})
	switch {
	case o.exit == 0:
		p.Counts[editsApplied]++
	case edited != p.checkouts.current():
		p.Counts["(edits refused)"]++
		p.Counts["(edits refused: "+name+")"]++
	default:
		p.Counts["(edits interrupted)"]++
	}
	return err
}

// editsApplied is a key of Counts.
const editsApplied = "(edits applied)"

// commandArgs returns the command line of one of [surface.Commands]; nil if it needs a point and there is none.
func (p *Player) commandArgs(step script.Step) []string {
	args := strings.Fields(surface.Commands[step.Words()[0]])
	for i, word := range args {
		switch word {
		case "ENV":
			args[i] = p.checkouts.back(step.Number("checkout")).dir
		case "POINT":
			args[i] = chosen(p.ledger.Last().Points, step)
		}
	}

	if len(args) == 0 || slices.Contains(args, "") {
		return nil
	}
	return args
}

// chosen returns the ID of the point or copy that a step names; empty if there is none.
func chosen(sources []ledger.Point, step script.Step) string {
	if len(sources) == 0 {
		return ""
	}
	back := (step.Number("point") + step.Number("copy")) % len(sources)
	return sources[len(sources)-1-back].ID
}
