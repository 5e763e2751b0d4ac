package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func (a *app) doctorCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "doctor ENV",
		Short: "Find leftovers and risky settings in the project, each with its fix",
		Long: `Check the Scaleway project for leftovers and risky settings: resources that the file
does not explain, that lost their tags, or that cost money for nothing, and settings
that can hurt later. Each finding comes with its fix. doctor changes nothing.

It reads the estate's region at Scaleway, the copies of the secrets bundle
if the file names a replica, and Services and nodes in Kubernetes if it can reach
them.

Exit codes: 0 if everything is fine, 1 if doctor found something, 4 if it could not
read everything.`,
		Example: "  bastide doctor envs/staging\n  bastide doctor envs/staging -o json",
		RunE: a.with(session.Config{Need: estate.Running}, func(ctx context.Context, s *session.Session) error {
			checks, err := s.Doctor(ctx)
			if err != nil {
				return err
			}
			return a.diagnose(s.Estate.Name, checks)
		}),
	})
}

func (a *app) diagnose(name string, checks []scaleway.Check) error {
	d := ui.Diagnosis{Estate: name}
	found, unread := 0, 0
	for _, c := range checks {
		e := ui.Examined{Name: c.Name, State: "well", Unread: c.Unread}
		for _, f := range c.Findings {
			e.Findings = append(e.Findings, ui.Finding{What: f.What, Why: f.Why, Fix: f.Fix})
		}
		switch {
		case c.Unread != "":
			e.State = "unread"
			unread++
		case len(c.Findings) > 0:
			e.State = "found"
			found += len(c.Findings)
		}
		d.Checks = append(d.Checks, e)
	}
	problems := ui.Plural(found, "problem", "problems")
	switch {
	case unread > 0:
		d.Sentence = fmt.Sprintf("could not run %d of %d checks; the others found %s", unread, len(checks), problems)
	case found > 0:
		d.Sentence = fmt.Sprintf("%s found, %d checks", problems, len(checks))
	default:
		d.Sentence = fmt.Sprintf("no problems found, %d checks", len(checks))
	}
	a.ui.Diagnosis(d)
	switch {
	case unread > 0:
		return exit(outcome.Unknown)
	case found > 0:
		return exit(outcome.Failed)
	}
	return nil
}
