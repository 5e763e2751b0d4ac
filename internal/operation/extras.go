package operation

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/plan"
)

// AddExtras puts changes that are not steps into the plan. ConvergeTo calls attach to add their work to its proposal,
// so no work is done that the plan does not list. attach is nil for what ConvergeTo writes anyway.
func (v *Survey) AddExtras(attach func(*Proposal), extras ...plan.Extra) {
	v.Planned.Extras = slices.Concat(v.Planned.Extras, extras)
	if attach != nil && len(extras) > 0 {
		v.extraWork = append(v.extraWork, attach)
	}
}

// BeforeSteps returns a function for AddExtras that does the work before the plan's first step.
func BeforeSteps(work func(context.Context) error) func(*Proposal) {
	return func(p *Proposal) { p.Prepend(work) }
}

// AfterSteps returns a function for AddExtras that does the work when all steps have succeeded.
func AfterSteps(work func(context.Context) error) func(*Proposal) {
	return func(p *Proposal) {
		steps := p.Apply
		p.Apply = func(ctx context.Context, report Report) error {
			if err := steps(ctx, report); err != nil {
				return err
			}
			return work(ctx)
		}
	}
}

// addCopies lists the missing copies of the secrets bundle. They are not in the ID, because plan does not read them.
func (v *Survey) addCopies() {
	for _, lack := range v.Copies.Lacking() {
		extra := plan.Extra{Text: "up will first save an encrypted copy of " + lack}
		if v.Planned.Empty() {
			extra.Question = "Back up the secrets bundle now?"
		}
		v.AddExtras(nil, extra)
	}
}

// Question returns the confirmation prompt for a plan. It is empty if the plan needs no consent.
func Question(p plan.Plan) string {
	questions := p.ExtraQuestions()
	if !p.Empty() {
		questions = append([]string{"Apply this plan?"}, questions...)
	}

	question := joinQuestions(questions)
	nodes := map[string][]string{}
	for _, node := range p.Losing() {
		nodes[p.LostDisks(node)] = append(nodes[p.LostDisks(node)], node)
	}
	for _, disks := range slices.Sorted(maps.Keys(nodes)) {
		question += " All data on " + disks + " of " + strings.Join(nodes[disks], ", ") + " is lost for good."
	}
	return question
}

// joinQuestions makes one question of several, because they get one answer.
func joinQuestions(questions []string) string {
	var joined string
	for i, q := range questions {
		if i == 0 {
			joined = q
			continue
		}

		between := ", "
		if i == len(questions)-1 {
			between = ", and "
		}
		joined = strings.TrimSuffix(joined, "?") + between + strings.ToLower(q[:1]) + q[1:]
	}
	return joined
}
