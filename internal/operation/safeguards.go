package operation

import (
	"context"
	"fmt"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/team"
)

// OutdatedFlag lets a build apply a file although the estate has newer safeguards.
const OutdatedFlag = "allow-outdated"

// BuildCheck compares this build with the estate's safeguards, for up and upgrade. Restores, repairs and backups must
// work with any build, so they do not use it.
type BuildCheck struct {
	session *session.Session
	done    chan struct{}
	found   team.Safeguards
	err     error
}

// CheckBuild reads the record while the caller reads the estate. Without a session it checks nothing.
func CheckBuild(ctx context.Context, s *session.Session) *BuildCheck {
	c := &BuildCheck{session: s, done: make(chan struct{}), found: team.Safeguards{Level: team.SafeguardLevel}}
	go func() {
		defer close(c.done)
		if s != nil && s.Estate.Complete() == nil {
			c.found, c.err = s.Memory.Safeguards(ctx)
		}
	}()
	return c
}

// Refuse returns an error for an outdated build, unless the user allows it.
func (c *BuildCheck) Refuse(v *Survey, allowed bool) error {
	<-c.done
	switch {
	case c.err != nil && v.Locked: // a plan needs no access to the bucket
		c.session.Warn([]string{"not checked: whether this bastide is outdated: " + c.err.Error()})
	case c.found.NeedNewerBuild() && allowed:
		c.session.Warn([]string{"warning: " + c.found.Outdated()})
	case c.found.NeedNewerBuild():
		return outcome.Refuse("this bastide is too old to change "+v.Estate.Name, c.found.Outdated(),
			"update bastide; in an emergency, add --"+OutdatedFlag+", which may remove those safeguards")
	}
	return nil
}

// AddRaise lets a plan record this build's level after its steps, which give the maintenance pod this build.
func (c *BuildCheck) AddRaise(v *Survey) {
	<-c.done
	if c.err != nil || c.found.Level >= team.SafeguardLevel {
		return
	}

	v.AddExtras(AfterSteps(c.session.Memory.RaiseSafeguards), plan.Extra{
		Text: fmt.Sprintf("up records that the estate needs a bastide with the safeguards of level %d", team.SafeguardLevel)})
}
