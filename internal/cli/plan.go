package cli

import (
	"context"
	"errors"
	"runtime/debug"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

// gcPercent makes plan collect garbage less often. A plan of hundreds of nodes takes a second and
// keeps little of what it reads; with Go's default, garbage collection takes a seventh of that
// time.
const gcPercent = 400

func (a *app) planCommand() *cobra.Command {
	var exitCode bool
	cmd := env(&cobra.Command{
		Use:   "plan ENV",
		Short: "Show what up would do, why, and what each step disrupts",
		Long: `Show what up would do, why, and what each step disrupts. plan changes nothing. If up
would refuse, plan shows only what is refused; JSON has every step. If up could not
start, plan has the same exit code as up: 3 if you need to correct something first, 4
if something could not be read. What only this machine or API key lacks for up, such as
an SSH key, is a warning. --output markdown prints a comment for a pull request.`,
		Example: `  bastide plan envs/staging
  bastide plan envs/staging --exit-code --output json
  bastide plan envs/staging --output markdown --report plan.html`,
		RunE: func(cmd *cobra.Command, args []string) error {
			debug.SetGCPercent(gcPercent)
			return a.with(session.Config{Patience: shortWait}, func(ctx context.Context, s *session.Session) error {
				v, p, err := a.look(ctx, s)
				if err != nil {
					return err
				}
				found := s.Foresee(ctx, v, p)
				p.Problems, err = found, found.PlanErr()
				a.show(s, v, p)
				s.Warn(found.Warnings(err == nil))
				if err != nil && len(p.Having(plan.Unknown)) == 0 {
					return errors.Join(err, run.Blocked(p))
				}
				if err != nil {
					return err
				}
				// If access needs a repair by hand, say that before what depends on it.
				if err := run.Blocked(doorOf(p)); err != nil {
					return err
				}
				if err := v.NoAccess; err != nil && len(p.Having(plan.Unknown)) > 0 {
					return err
				}
				if err := run.Blocked(p); err != nil {
					return err // like up, after showing what is refused
				}
				if exitCode && !p.Empty() {
					return exit(outcome.Changes)
				}
				return nil
			})(cmd, args)
		},
	})
	cmd.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if there are changes")
	return a.reports(cmd)
}
