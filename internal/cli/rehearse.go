package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/rehearse"
	"bastide/internal/command/rehearse/twin"
	"bastide/internal/command/upgrade"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/session"
)

const offlineUsage = "download nothing: use only the programs and charts already on this machine"

func init() { add("start", (*app).rehearseCommand) }

func (a *app) rehearseCommand() *cobra.Command {
	var f rehearse.Options
	var drill bool
	var t twinFlags
	cmd := env(&cobra.Command{
		Use:   "rehearse ENV",
		Short: "Create, test and destroy an estate in a simulated region",
		Long: `Create, test and destroy an estate in a simulated region on this machine. A rehearsal
runs up, a second up that must change nothing, a plan that must be empty, status,
verify, and a destroy that must leave nothing behind. It uses a copy of your environment
with separate secrets and keys; only --restore-drill and --twin read your real ones.

The first rehearsal downloads the Kubernetes binaries and the add-on charts into
~/.cache/bastide. If the chart of a built-in add-on is unavailable, a small stand-in
replaces it, and the verdict says what was not rehearsed. With --real-charts, an
unavailable chart is an error.

--fault rehearses one of these disasters instead, and shows how bastide handles it:
` + disasters() + `.

--restore-drill tests your newest etcd snapshot. The drill downloads it, simulates the
loss of all servers, and measures how long restore takes at real speed. It reads the
estate's bucket and your secrets bundle, and keeps the data in the working folder while
it runs. It also checks that all parts of the newest restore point exist. A drill of a
real estate uses no stand-ins.

--twin tries your change on a simulated copy of the live cluster. It restores the newest
etcd snapshot with the file as it was last applied, runs up or upgrade with the current
file, and lists the workloads that the change harms. With --twin, --fault accepts
lose-node, lose-control-plane or lose-zone, each with an optional =NAME. A twin needs an
admin's credentials, but only reads from your estate. It leaves nothing on disk unless
you add --keep.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide rehearse examples/private
  bastide rehearse envs/staging --keep
  bastide rehearse envs/staging --fault lose-quorum
  bastide rehearse envs/staging --restore-drill
  bastide rehearse envs/staging --twin
  bastide rehearse envs/staging --twin --fault lose-zone=fr-par-2
  bastide rehearse envs/staging --faults faults/slow-api.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(checkSpeed(f.Speed), t.check(cmd, f.Fault)); err != nil {
				return err
			}
			a.simulated.Store(true)
			f.Version = Version
			f.UI = a.ui
			f.ToPage = a.toPage
			f.Page = a.page
			f.CanRun = func(e *estate.Estate) error {
				_, err := realNodes(f.Nodes, e.Talos.Version, e.Kubernetes.Version, a.getenv)
				return err
			}
			if a.debug {
				f.Debug = a.logCall
			}
			timed := drill || f.Fault == rehearsal.LoseEdge || rehearsal.LosesData(f.Fault)
			if timed && !t.on && !cmd.Flags().Changed("speed") {
				f.Speed = 1 // so that the measured times are true
			}
			err := a.rehearse(cmd.Context(), &f, drill, t)
			if errors.Is(err, rehearse.ErrIncomplete) {
				return exit(outcome.Unknown)
			}
			if errors.Is(err, rehearse.ErrFailed) {
				return exit(outcome.Failed)
			}
			return err
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&f.Dir, "dir", "", "working folder (default: one for each estate in the temporary folder)")
	flags.StringVar(&f.Fault, "fault", "", "disaster to rehearse")
	completes(cmd, "fault", append(rehearsal.DisasterNames(), twin.LoseNode)...)
	flags.StringVar(&f.Faults, "faults", "", "file with a fault script (see docs/simulator.md#fault-scripts)")
	flags.StringVar(&f.Alertmanager, "alertmanager", "",
		"also send the alerts of "+rehearsal.BadNight+" to an Alertmanager on this machine, such as http://127.0.0.1:9093")
	flags.StringVar(&f.Nodes, "nodes", "simulated", nodesUsage)
	completes(cmd, "nodes", "simulated", "real")
	flags.Float64Var(&f.Speed, "speed", 20, "how many times faster than a real region to run")
	flags.BoolVar(&drill, "restore-drill", false,
		"restore your newest etcd snapshot in the simulated region, and print the recovery time and the data's age")
	flags.BoolVar(&f.Keep, "keep", false, "keep the cluster and its simulated region running, and print how to use them")
	flags.BoolVar(&f.Offline, "offline", false, offlineUsage)
	flags.BoolVar(&f.RealCharts, "real-charts", false, "fail if a chart is unavailable, instead of using a stand-in")
	flags.BoolVar(&a.verbose, "verbose", false, "show each step and what it waits for, and not only each command")
	cmd.MarkFlagsMutuallyExclusive("fault", "faults", "restore-drill")
	t.add(cmd)
	return a.reports(cmd)
}

// twinFlags are --twin, and the flags that need it.
type twinFlags struct {
	on bool
	rehearse.TwinOptions
}

func (t *twinFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.BoolVar(&t.on, "twin", false,
		"try the file on a simulated copy of the live cluster, and list the workloads that it harms")
	flags.StringVar(&t.Base, "base", "",
		"with --twin: the environment as it was last applied, as a commit or a folder (default: found in git)")
	flags.DurationVar(&t.Drain, "drain-timeout", 0,
		"with --twin: drain timeout, as for upgrade (default: one minute, plus one second for every five pods)")
	skips(cmd, &t.SkipChecks, upgrade.Checks())
	flags.Lookup("skip-check").Usage = "with --twin: checks to skip, as for upgrade"
	cmd.MarkFlagsMutuallyExclusive("twin", "faults", "restore-drill")
}

func (t *twinFlags) check(cmd *cobra.Command, fault string) error {
	for _, name := range []string{"base", "drain-timeout", "skip-check"} {
		if cmd.Flags().Changed(name) && !t.on {
			return outcome.Refuse("nothing was done", "--"+name+" is only for a twin", "add --twin, or remove --"+name)
		}
	}
	switch {
	case !t.on && (fault == twin.LoseNode || strings.Contains(fault, "=")):
		return outcome.Refuse("nothing was done", "--fault "+fault+" is only for a twin", "add --twin")
	case cmd.Flags().Changed("base") && t.Base == "":
		return outcome.Refuse("nothing was done", "--base is empty", "name a commit or a folder, or remove --base")
	case cmd.Flags().Changed("drain-timeout") && t.Drain <= 0:
		return outcome.Refuse("nothing was done", "--drain-timeout leaves no time", "write a time such as 5m")
	}
	return nil
}

func (a *app) rehearse(ctx context.Context, f *rehearse.Options, drill bool, t twinFlags) error {
	if drill || t.on {
		return a.in(ctx, a.env, session.Config{}, func(ctx context.Context, s operation.Env) error {
			if t.on {
				return f.Twin(ctx, s.Session, t.TwinOptions)
			}
			return f.Drill(ctx, s.Session)
		})
	}
	e, err := a.loadEstate(a.env)
	if err != nil {
		return err
	}
	return f.Run(ctx, e)
}

// disasters lists what --fault can rehearse, in lines that fit into the help.
func disasters() string {
	var lines []string
	for names := range slices.Chunk(rehearsal.DisasterNames(), 4) {
		lines = append(lines, strings.Join(names, ", "))
	}
	return strings.Join(lines, ",\n")
}
