package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation/maintain"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("maintain", (*app).maintainCommand) }

func (a *app) maintainCommand() *cobra.Command {
	m := &maintainer{app: a}
	cmd := env(&cobra.Command{
		Use:   "maintain ENV",
		Short: "Check the estate, do the upkeep that the file allows, and send alerts",
		Long: `Read the estate as status does, do what the section maintenance of the file allows, and
report the rest. maintain asks no question and keeps no state. It leaves its work while
another run holds the lock.

Exit codes: 0 if no problem is left, 1 if one is, 3 if the file or a credential is wrong,
4 if the estate could not be read.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide maintain envs/staging
  bastide maintain envs/staging --dry-run`,
		RunE: func(cmd *cobra.Command, args []string) error { return m.run(cmd.Context(), args[0]) },
	})
	cmd.Flags().BoolVar(&m.keeper.DryRun, "dry-run", false, "show what a round would do; change nothing, and send no alert")
	m.testAlertFlag(cmd)
	return a.reports(cmd)
}

// maintainer has the flags of its command.
type maintainer struct {
	*app
	keeper maintain.Keeper
	test   string // the severity of --test-alert
}

func (m *maintainer) run(ctx context.Context, path string) error {
	c := session.Config{Need: estate.Running, Patience: noWait, Note: func(string, string) {}, Charts: func(string) {}}
	m.keeper.Config, m.keeper.User = m.configure(path, c), m.app
	m.keeper.Config.Ask, m.keeper.Mask = nil, m.redactor.String
	if m.test != "" {
		return m.testAlert(ctx)
	}
	r := m.keeper.Round(ctx)
	if r.Estate == "" || ctx.Err() != nil && r.Err != nil {
		return r.Err
	}
	m.print(r, r.String())
	if r.Code() != outcome.Done {
		return exit(r.Code())
	}
	return nil
}

func (m *maintainer) print(r round.Result, text string) {
	r.Problems, r.News, r.Work = append([]ui.Problem{}, r.Problems...), append([]ui.Problem{}, r.News...), append([]round.Work{}, r.Work...)
	m.ui.Result("round", text, r)
}
