package operation

import (
	"context"
	"fmt"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/session"
	"bastide/internal/team"
)

// OutdatedFlag lets a build apply a file although the estate has newer safeguards.
const OutdatedFlag = "allow-outdated"

// BuildCheck compares this build with the estate's safeguards. Restores, repairs and backups must work with any build,
// so they never call Refuse.
type BuildCheck struct {
	session *session.Session
	await   func() (team.Safeguards, error)
}

// CheckBuild reads the estate's safeguards in the background. Without a session it checks nothing.
func CheckBuild(ctx context.Context, s *session.Session) *BuildCheck {
	return &BuildCheck{session: s, await: once.Start(func() (team.Safeguards, error) {
		if s == nil || s.Estate.Complete() != nil {
			return team.Safeguards{Level: team.SafeguardLevel}, nil
		}
		return s.Memory.Safeguards(ctx)
	})}
}

// Refuse returns an error if the build is outdated, or might be, unless the user allows that.
func (c *BuildCheck) Refuse(v *Survey, allowed bool) error {
	const override = "add --" + OutdatedFlag + ", which may remove the safeguards of newer builds"
	const unknown = "cannot tell whether this bastide is outdated"

	found, err := c.await()
	switch {
	case allowed:
		c.Warn()
	case err != nil && v.Locked: // a plan needs no access to the bucket
		return outcome.CannotTell(unknown, err.Error(), "run the command again; in an emergency, "+override).Because(err)
	case err == nil && found.Damaged():
		return outcome.Refuse(unknown, team.SafeguardsRecord+" in the estate's bucket is damaged",
			"make sure that you have the team's newest build, and "+override)
	case found.NeedNewerBuild():
		return outcome.Refuse("this bastide is too old to change "+v.Estate.Name, found.Outdated(),
			"update bastide; in an emergency, "+override)
	}
	return nil
}

// Warn tells the user if the build is known to be outdated, and reports whether it is.
func (c *BuildCheck) Warn() bool {
	found, _ := c.await() // an unknown level is no reason to warn
	if found.NeedNewerBuild() {
		c.session.Warn([]string{"warning: " + found.Outdated()})
	}
	return found.NeedNewerBuild()
}

// LeaveOutAddOns takes the add-ons out of an outdated build's plan, because newer safeguards may be among their
// objects.
func (c *BuildCheck) LeaveOutAddOns(v *Survey) {
	if c.Warn() {
		v.Planned = v.Planned.Only(func(a plan.Action) bool { return a.Step.Kind != blueprint.KindAddOn })
	}
}

// RaiseIsDue reports whether the estate is known to record a lower level than that of this build.
func (c *BuildCheck) RaiseIsDue() bool {
	found, err := c.await()
	return err == nil && found.Level < team.SafeguardLevel
}

// AddRaise lets a plan record this build's level after its steps, which give the maintenance pod this build.
func (c *BuildCheck) AddRaise(v *Survey) {
	if !c.RaiseIsDue() {
		return
	}

	text := fmt.Sprintf("up records that the estate needs a bastide with the safeguards of level %d", team.SafeguardLevel)
	v.AddExtras(AfterSteps(c.session.Memory.RaiseSafeguards), plan.Extra{Text: text})
}
