// Package team is the layer of people: their credentials, the recipients of the secrets bundle, and SSH keys that
// left the file. It reads only the environment's folder and a survey, and makes no call. Their rights in
// Kubernetes are the add-on people.
package team

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// Team is one reading of that layer.
type Team struct {
	s      *session.Session
	v      *session.Survey
	bundle *vault.Bundle // nil for a user who has credentials instead, and before there is one
	now    time.Time

	issued     map[string]vault.Issued // by name
	seen       map[string]plan.Observed
	afterwards map[string][]string // what the user has to know after a step, by its ID
	adminLeft  bool
}

// Observe adds the steps of people to a survey.
func Observe(s *session.Session, v *session.Survey) (*Team, error) {
	t := &Team{s: s, v: v, now: time.Now(), seen: map[string]plan.Observed{}, afterwards: map[string][]string{}}
	there, err := s.Vault().Exists()
	if err != nil {
		return nil, err
	}
	if there {
		t.bundle, _ = s.Bundle() // the survey has refused a user who has nothing
		err = t.recipients()
	}
	if err = errors.Join(err, t.credentials()); err != nil {
		return nil, err
	}
	t.keys()
	v.Layers[blueprint.LayerTeam] = t
	if len(t.seen) > 0 {
		v.Live.Steps = maps.Clone(v.Live.Steps) // the cluster layer has the old map
		maps.Copy(v.Live.Steps, t.seen)
	}
	return t, nil
}

// Apply writes or deletes one file.
func (t *Team) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	done := plan.Observed{Step: a.Step.ID, Status: "written", Settled: true, Spec: a.Step.Spec}
	// Another estate of the project may have deleted the person's SSH key, and no other step tells this bastion.
	if a.Op == plan.Delete || a.Step.Kind == blueprint.KindRecipients && t.adminLeft {
		if err := t.v.Cloud.RefreshBastions(ctx); err != nil {
			return plan.Observed{}, err
		}
	}
	t.s.MarkChanged()
	switch {
	case a.Step.Kind == blueprint.KindRecipients:
		return done, t.rekey()
	case a.Op == plan.Delete:
		done.Status = "removed"
		return done, t.s.Vault().People().Remove(a.Step.Name)
	}
	return done, t.issue(a.Step.Name, known)
}

// Afterwards is what the user has to know and to do after a plan. The team may be nil.
func (t *Team) Afterwards(p plan.Plan) (lines []string) {
	if t == nil {
		return nil
	}
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			lines = append(lines, t.afterwards[a.Step.ID]...)
		}
	}
	if slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Op != plan.Keep && a.Step.Kind.Facts().Layer == blueprint.LayerTeam }) {
		lines = append(lines, "commit the changed .age files of "+t.s.Path()+", so that the team gets them")
	}
	return lines
}

// Rekeys says whether a plan changes the bundle's file, of which the next plan makes a copy.
func Rekeys(p plan.Plan) bool {
	return slices.ContainsFunc(p.Having(plan.Update), func(a plan.Action) bool { return a.Step.Kind == blueprint.KindRecipients })
}

func (t *Team) pending(line string) { t.v.Live.Pending = append(t.v.Live.Pending, line) }
