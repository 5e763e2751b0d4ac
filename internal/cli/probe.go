package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/command/probe"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/bugs"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

func init() { add("create", (*app).probeCommand) }

func (a *app) probeCommand() *cobra.Command {
	var paid []string
	cmd := env(&cobra.Command{
		Use:   "probe ENV",
		Short: "Test bastide's assumptions about Scaleway on your account",
		Long: `Test on your account the assumptions about Scaleway that a rehearsal cannot check.
probe prints the wrong or untested ones on which your file relies, and what to change.
--verbose reports every assumption, and so does --output json, which calls them beliefs.
The output contains no secrets and no IDs from your account, so you can paste it into a
bug report. Report a wrong assumption ` + bugs.Where() + `.

The free experiments always run. --paid adds sets of experiments that rent servers of
the file's types for a few minutes; "needed" chooses those that your file relies on.
probe first checks the quotas, shows the price and
asks for confirmation. The sets "instance" and "private" boot the file's image,
configure the node with throwaway secrets, and reboot it. probe does not test patches,
or anything that needs a cluster, such as persistent volumes.

probe does not change the estate's resources. Its own resources carry separate tags and
a deadline, and it deletes them before it exits, even after a failure or Ctrl-C. If
probe is killed, the next probe or destroy deletes them.

Exit codes: 1 if the file relies on a wrong assumption or a resource might be left behind,
and 0 otherwise. An unknown result does not affect the exit code.`,
		Example: "  bastide probe envs/staging\n  bastide probe envs/staging --paid needed",
		RunE: a.with(session.Config{Need: estate.Layout}, func(ctx context.Context, s operation.Env) error {
			if err := s.RequireAdmin(); err != nil {
				return err
			}
			sets, err := probe.ParseSets(paid, s.Estate)
			if err != nil {
				return err
			}
			return a.probe(ctx, s, sets)
		}),
	})
	names := []string{probe.Needed, probe.All}
	for _, set := range probe.Paid {
		names = append(names, string(set))
	}
	cmd.Flags().StringSliceVar(&paid, "paid", nil, "sets of experiments that cost money: "+strings.Join(names, ", "))
	completes(cmd, "paid", names...)
	cmd.Flags().BoolVarP(&a.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&a.verbose, "verbose", false,
		"show every assumption, and the price of each set that did not run")
	addDryRun(cmd, a.Notice)
	return cmd
}

func (a *app) probe(ctx context.Context, s operation.Env, sets []probe.Set) error {
	if operation.IsDryRun(ctx) && len(sets) == 0 {
		a.Notice("probe would run only the free experiments")
		return operation.ErrDryRun
	}

	ctx, stop := a.hangUp.outliveTerminal(ctx)
	defer stop()
	report, err := probe.Run(ctx, s.Session, probe.Options{Paid: sets, Redact: a.ui.Redact, Note: s.Say,
		Progress: func(title string, steps int) (func(run.Event), func()) {
			a.resume = s.Command()
			return a.Progress(title, steps)
		},
		Consent: func(ctx context.Context, offers []probe.Offer, most time.Duration) error {
			a.ui.Notice("the following tests cost money, because they rent resources at Scaleway:")
			var hour price.Amount
			for _, o := range offers {
				a.ui.Notice(offerText(o))
				hour += o.Hour
			}
			total := "about " + cents(hour) + " euros an hour"
			a.ui.Notice(fmt.Sprintf("the total is %s, billed in whole hours", total))
			a.ui.Notice(fmt.Sprintf("the probe takes at most %.0f minutes, and then deletes these resources",
				most.Minutes()))
			a.ui.Notice(fmt.Sprintf("if the probe is killed, run `%s` without --paid to delete what it left behind",
				advice.Bastide("probe", advice.Env)))
			return a.Confirm(ctx, "Buy this for "+total+"?")
		}})
	if report == nil {
		return err
	}
	report.Version = Version
	a.ui.Result("probe", probeText(report, a.verbose), report)
	if err != nil {
		return err
	}

	verdict := report.Verdict()
	if len(verdict.Sets) > 0 {
		paid := advice.Bastide("probe", advice.Env, "--paid", strings.Join(verdict.Sets, ","))
		a.ui.Notice("to test the rest of what this file relies on: " + paid.String())
	}
	if len(verdict.Wrong) > 0 {
		return exit(outcome.Failed)
	}
	if len(verdict.Sets) == 0 {
		a.ui.Notice(fmt.Sprintf("you can go on with `%s`", advice.Up()))
	}
	return nil
}

// cents rounds a price up to a cent.
func cents(a price.Amount) string {
	cent, _ := price.ParseAmount("0.01")
	return ((a + cent - 1) / cent * cent).Euros(2)
}

func offerText(o probe.Offer) string {
	text := fmt.Sprintf("the test set %q takes about %d minutes and costs %s euros an hour. It rents %s",
		o.Set, o.Minutes, cents(o.Hour), o.Rents)
	if len(o.NotPriced) > 0 {
		text += ". The price does not include " + strings.Join(o.NotPriced, ", ")
	}
	return text
}

// sweepProbe deletes what a killed probe of the estate left, as a part of destroy.
func (a *app) sweepProbe(ctx context.Context, s operation.Env, expired bool) error {
	swept, err := probe.Sweep(ctx, s.Session, probe.Sweeping{Expired: expired, Progress: a.Progress,
		Consent: func(ctx context.Context) error {
			return a.Confirm(ctx, "A probe of "+s.Estate.Name+" did not end. Delete what it left?")
		}})
	switch {
	case errors.Is(err, operation.ErrDryRun):
		a.Notice("destroy would also delete what a probe has left")
		return nil
	case errors.Is(err, probe.ErrRunning):
		a.ui.Notice("a probe of " + s.Estate.Name +
			" runs, or was killed within two minutes, so its resources stay; if it was killed, run the command again")
		return nil
	case err == nil && swept:
		a.ui.Notice("deleted what a probe of " + s.Estate.Name + " left")
	}
	return outcome.Unproven(err)
}
