package session

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

// Deadline decides until when the estate exists, before up changes it. later reports whether an existing
// deadline has to change. An estate without a deadline never gets one.
func (s *Session) Deadline(v *Survey) (later bool, err error) {
	have, name, env := v.Inventory.Expires, s.Estate.Name, s.config.Path
	begun := v.Inventory.HasServers()
	for step := range v.Live.Steps {
		begun = begun || scaleway.IsRoot(name, step)
	}
	switch {
	case s.config.TTL == 0 && !have.IsZero() && time.Now().After(have):
		return false, outcome.Refuse(name+" expired on "+have.Local().Format(time.DateTime), "`bastide destroy --expired` can delete it at any time",
			fmt.Sprintf("keep it with bastide up %s --ttl 4h, or delete it with bastide destroy %[1]s", env))
	case s.config.TTL == 0:
		return false, nil
	case begun && have.IsZero():
		return false, outcome.Refuse(name+" gets no deadline", "it was created without --ttl, so it may be needed", "run the command without --ttl")
	}
	if s.Estate.Expires.IsZero() {
		s.Estate.Expires = time.Now().Add(s.config.TTL).Truncate(time.Second)
	}
	return begun && !have.Equal(s.Estate.Expires), nil
}

// Extend writes the new deadline to the estate.
func (s *Session) Extend(ctx context.Context) error {
	s.wrote.Store(true)
	return s.cloud.Extend(ctx)
}

// root creates the resource with the deadline before all others.
func (s *Session) root(ctx context.Context, v *Survey, p plan.Plan) (plan.Plan, error) {
	i := slices.IndexFunc(p.Actions, func(a plan.Action) bool { return a.Op == plan.Create && scaleway.IsRoot(s.Estate.Name, a.Step.ID) })
	if s.Estate.Expires.IsZero() || i < 0 {
		return p, nil
	}
	seen, err := s.locked(v.layers[blueprint.LayerCloud]).Apply(ctx, p.Actions[i], v.Live)
	if err != nil {
		return p, err
	}
	v.Live.Steps[seen.Step] = seen
	p.Actions = slices.Clone(p.Actions)
	p.Actions[i].Op = plan.Keep
	return p, nil
}

// Expires is the deadline of a throw-away estate; zero for all others.
func (s *Session) Expires(ctx context.Context) (time.Time, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return time.Time{}, err
	}
	inv, err := cloud.Inventory(ctx)
	if err != nil {
		return time.Time{}, err
	}
	return inv.Expires, nil
}
