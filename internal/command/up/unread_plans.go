package up

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
)

// Some changes are usually mistakes, so --yes does not confirm them. The user has to type the estate's name, or pass
// --approved with a plan that has shown them.

type phase = operation.Phase[*operation.Survey]

// runPhases is operation.Run for up.
func (u *up) runPhases(ctx context.Context, phases ...phase) error {
	u.IsUp = true
	user := &carefulUser{User: u.User}
	all := []phase{u.Approval(u.Approved)}
	for _, propose := range phases {
		all = append(all, func(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
			p, err := propose(ctx, v)
			if p != nil && u.Approved == "" {
				user.askAbout(p, slices.Concat(u.regrantDoubts(p.Plan), loginDoubts(p.Plan)))
			}
			return p, err
		})
	}
	return operation.Run(ctx, u.Target, user, u.look, all...)
}

// doubt is a change that may be a mistake, and the way to avoid it.
type doubt struct {
	change string
	avoid  advice.Advice
}

// carefulUser explains the doubts about the last proposal if the estate's name is not given.
type carefulUser struct {
	operation.User
	doubts []doubt
}

func (c *carefulUser) askAbout(p *operation.Proposal, doubts []doubt) {
	c.doubts = doubts
	if len(doubts) == 0 {
		return
	}
	if p.Loss == "" {
		p.Loss = "This applies the plan"
		p.Resume += " --confirm " + shell.Word(p.Plan.Estate)
	}
	for _, d := range doubts {
		p.Loss += "; " + d.change
	}
}

func (c *carefulUser) ConfirmLoss(ctx context.Context, loss, name string) error {
	err := c.User.ConfirmLoss(ctx, loss, name)
	if len(c.doubts) == 0 || outcome.CodeOf(err) != outcome.Refused {
		return err
	}

	var changes []string
	do := advice.Say("only if you mean this change, add --confirm " + shell.Word(name))
	for _, d := range c.doubts {
		changes = append(changes, d.change)
		do = advice.Sayf("%s; %s", d.avoid, do)
	}
	return outcome.Refuse("the plan was not confirmed with the estate's name", strings.Join(changes, "; "), do)
}

// regrantDoubts finds the rights that an old file gives. With --readmit, the user has said that they go back.
func (u *up) regrantDoubts(p plan.Plan) []doubt {
	grants := p.Grants()
	if len(grants) == 0 || u.session == nil || !u.session.Memory.FileIsOld() || len(u.session.Memory.Readmit) > 0 {
		return nil
	}
	return []doubt{{"the file is older than the one that was applied last, and gives " + strings.Join(grants, ", and "),
		advice.Sayf("your checkout may be old, so run `%s` first", advice.Command{"git", "pull"})}}
}

func loginDoubts(p plan.Plan) []doubt {
	for _, a := range p.Actions {
		if secrets := operation.SecretsLosingDatabase(a); len(secrets) > 0 {
			return []doubt{{"PGDATABASE and DATABASE_URL are removed or changed in " + strings.Join(secrets, ", ") +
				", so pods lose their database when they restart",
				advice.Say("to keep them, limit each of these users to its present database with " +
					"`privileges: {DATABASE: all}`")}}
		}
	}
	return nil
}

// showLostLogins puts those Secrets into the summary of a plan.
func showLostLogins(p plan.Plan) {
	for i, a := range p.Actions {
		lost := plan.Outage("the present PGDATABASE and DATABASE_URL of", operation.SecretsLosingDatabase(a))
		p.Actions[i].Losses = append(slices.Clip(a.Losses), lost.Losses...)
	}
}
