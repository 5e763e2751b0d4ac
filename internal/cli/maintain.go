package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/maintain"
	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("maintain", (*app).maintainCommand) }

func (a *app) maintainCommand() *cobra.Command {
	m := &maintainer{app: a}
	cmd := &cobra.Command{
		Use:   "maintain ENV [-- FLAGS...]",
		Args:  envAndFlags,
		Short: "Check the estate, do the maintenance that the file allows, and send alerts",
		Long: `Check the estate as status does, run the tasks that the file's maintenance section
allows, and report the remaining problems. One such pass is called a round. maintain
never asks for confirmation. While another run holds the lock, it postpones its tasks.

With --every, maintain runs until you stop it, reloads the file in each round, and
prints what has changed. If a pool sets maxCount, maintain also runs the autoscaler as
autoscale does, and passes it the flags after --.

Exit codes of a single round: 0 if no problem remains, 1 if a problem remains, 3 if the
file or a credential is invalid, 4 if the estate could not be read or fully checked.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide maintain envs/staging --dry-run
  bastide maintain envs/staging
  bastide maintain envs/staging --every 5m --listen 127.0.0.1:9750`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := m.checkFlags(cmd.Flags().Changed("every"), args[1:]); err != nil {
				return err
			}
			return m.run(cmd.Context(), args[0], args[1:])
		},
	}
	cmd.Flags().BoolVar(&m.keeper.DryRun, "dry-run", false,
		"show what a round would do; change nothing, and send no alert")
	cmd.Flags().DurationVar(&m.keeper.Every, "every", 0, "keep running, with this interval between rounds")
	cmd.Flags().StringVar(&m.listen, "listen", "",
		"with --every: serve Prometheus metrics on this address and port (default: off)")
	cmd.Flags().BoolVar(&m.noAutoscaler, "no-autoscaler", false,
		"with --every: do not run the autoscaler, so that bastide autoscale can")
	cmd.Flags().BoolVar(&m.inCluster, "in-cluster", false,
		"used by the maintenance pod: ENV is the volume that up provides for the pod")
	m.testAlertFlag(cmd)
	return a.reports(cmd)
}

// maintainer has the flags of its command.
type maintainer struct {
	*app
	keeper       maintain.Keeper
	listen       string
	noAutoscaler bool
	inCluster    bool
	test         string // the severity of --test-alert
}

func (m *maintainer) checkFlags(repeats bool, scaling []string) error {
	switch {
	case repeats && m.keeper.Every < time.Second:
		return outcome.Refuse(fmt.Sprintf("--every %s is not possible", m.keeper.Every), "each round asks all nodes",
			"give one second or more, such as 5m")
	case !repeats && m.listen != "":
		return outcome.Refuse("--listen needs --every", "one round ends before Prometheus asks",
			advice.Sayf("add --every 5m, or use `%s`", advice.Bastide("status", advice.Env, "--metrics", "FILE")))
	case len(scaling) > 0 && (!repeats || m.noAutoscaler):
		return outcome.Refuse("the flags after -- have no use",
			"they are for the autoscaler, which runs only with --every and without --no-autoscaler", "remove them")
	}
	return nil
}

func (m *maintainer) run(ctx context.Context, path string, scaling []string) error {
	if err := takeSimulatedAddress(ctx); err != nil {
		return err
	}

	c := session.Config{Need: estate.Running, Patience: noWait, Note: func(string, string) {}, Charts: func(string) {}}
	c.InCluster = m.inCluster
	c.Openings = new(session.Openings)
	m.keeper.Config = m.configure(ctx, path, c)
	m.keeper.User = m.app
	m.keeper.Config.Ask, m.keeper.Mask = nil, m.redactor.String
	if m.test != "" {
		return m.testAlert(ctx)
	}
	if m.keeper.Every > 0 {
		if !m.noAutoscaler && !m.inCluster {
			m.keeper.Autoscaler = m.autoscaler(path, scaling)
		}
		return m.keeper.Repeat(ctx, m.listen, func(changes []string, r round.Result) { m.print(r, withTime(r.At, changes)) })
	}
	r := m.keeper.Round(ctx)
	if r.Estate == "" || (ctx.Err() != nil && r.Err != nil && len(r.Work) == 0) {
		return r.Err
	}
	m.print(r, r.String())
	if r.Code() != outcome.Done {
		return exit(r.Code())
	}
	return nil
}

func (m *maintainer) print(r round.Result, text string) {
	r.Problems = append([]problem.Problem{}, r.Problems...)
	r.News = append([]problem.Problem{}, r.News...)
	r.Work = append([]round.Work{}, r.Work...)
	r.Simulated = m.simulated.Load()
	if text != "" {
		text += ui.Mark(r.Simulated)
	}
	m.ui.Result("round", text, r)
}
