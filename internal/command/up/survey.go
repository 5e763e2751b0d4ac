package up

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/command/backup/retentionplan"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/session/guard"
)

// planner makes the plan for both plan and up, so that they get the same ID.
type planner struct {
	Options
	session *session.Session // nil for a plan with only the steps
	look    func(context.Context, session.Request) (*operation.Survey, error)

	onlyPlans   bool // the command is plan, whose API key needs no access to the bucket
	keepsEngine bool // an upgrade of the database has failed in this run
}

// survey reads the estate and its bucket at the same time, and adds the changes that are not steps to the plan.
func (p planner) survey(ctx context.Context, request session.Request) (*operation.Survey, *lostData, error) {
	s := p.session
	if err := permitData(ctx, s, p.DeleteData); err != nil {
		return nil, nil, err
	}

	build := operation.CheckBuild(ctx, s)
	awaitGuards := guard.Ask(ctx, s)
	awaitRestores := askRestores(ctx, s)
	lost := askLostData(ctx, s, awaitRestores)

	if s != nil && s.Estate.TakesPoints() {
		request.Early = []session.EarlyReading{&lost.early}
		defer lost.early.Stop()
	}
	request.Strict = true
	request.Renew = true
	request.SkipDead = true
	request.SetsPermissions = true
	request.UpgradesEngine = s != nil && len(p.AddOns) == 0 && !p.keepsEngine

	if len(p.AddOns) > 0 { // a silent node is no concern of theirs
		request.Limits.Patience = time.Nanosecond
	}
	v, err := p.look(ctx, request)
	guards, guardsErr := awaitGuards() // wait for this reading even if the survey has failed
	if err := cmp.Or(err, guardsErr); err != nil {
		return nil, nil, err
	}
	if err := build.Refuse(v, p.AllowOutdated); err != nil {
		return nil, nil, err
	}

	v.RefusesOpenNodes = true
	v.Planned = keepLocalData(v.WithDeletions(v.Planned, p.DeleteData...), p.DeleteData)
	showLostLogins(v.Planned)
	if len(p.AddOns) > 0 {
		err := cmp.Or(refuseDuringRestore(awaitRestores, p.onlyPlans), narrowToAddOns(v, p.AddOns))
		lost.addTo(ctx, v)
		return v, lost, err
	}
	if err := p.refuseUpgradeDuringRestore(v, awaitRestores); err != nil {
		return nil, nil, err
	}
	v.Planned.Notes = append(v.Planned.Notes, guards.Notes...)
	if v.Planned.Empty() && guards.Due() { // a plan without steps shows no notes
		s.Warn(guards.Notes)
	}

	p.noteUnreadRules(v, guards.RulesUnread)
	lost.addTo(ctx, v)

	recordTeam(v)
	p.endRestores(ctx, v, awaitRestores)
	v.AddExtras(operation.BeforeSteps(guards.Apply), guards.Extras...)
	markRecords(s, v)
	retentionplan.Add(ctx, s, v, build.RaiseIsDue())
	build.AddRaise(v)
	return v, lost, giveUpFormerBucket(ctx, s, v, p.DeleteData)
}

// noteUnreadRules says that a harmful rule may stay. The API key for plans need not be allowed to read the rules.
func (p planner) noteUnreadRules(v *operation.Survey, err error) {
	if err == nil || (p.onlyPlans && v.Reader != nil && errors.Is(err, objects.ErrMissingRight)) {
		return
	}

	why, _ := outcome.Explain(err)
	note := "could not check whether the rules of the estate's bucket keep the backups: " + why
	v.Planned.Pending = append(v.Planned.Pending, note)
	v.Live.Pending = append(v.Live.Pending, note)
}

// recordTeam lists a change of the team's record that no step explains, for example after secrets rekey.
func recordTeam(v *operation.Survey) {
	if names := v.Team.NewAdmins(); len(names) > 0 {
		text := "secrets.age grants admin rights to " + strings.Join(names, ", ") + " since the last up"
		v.AddExtras(nil, plan.Extra{Question: "Record the new admins?", Text: text, Key: "admins " +
			strings.Join(names, " ")})
	}
	if !v.Planned.Empty() {
		return
	}

	if v.Team.Unrecorded() {
		v.AddExtras(nil, plan.Extra{Question: "Update the team's record?",
			Text: "up records in the estate's bucket whose age keys were removed, and which nodes are permanent"})
	}
	if v.Team.ListsHomeKey() {
		v.AddExtras(nil, plan.Extra{Question: "Record the file's SSH keys?",
			Text: "up records in the estate's bucket that an SSH key from a home directory is now listed in the file"})
	}
	if v.Team.UnwatchedExpiries() {
		v.AddExtras(nil, plan.Extra{Question: "Record when credentials expire?",
			Text: "up records in the estate's bucket when people's credentials expire, so that the maintenance pod can alert"})
	}
}
