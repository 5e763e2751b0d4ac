package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"

	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// statusConfig is how status reads an environment.
var statusConfig = session.Config{Need: estate.Running, Patience: noWait}

func init() { add("inspect", (*app).statusCommand, (*app).watchCommand) }

func (a *app) statusCommand() *cobra.Command {
	var metrics string
	cmd := &cobra.Command{
		Use:   "status ENV...",
		Args:  cobra.MinimumNArgs(1),
		Short: "Show whether the estate is healthy, and how to fix each problem",
		Long: `Show whether the estate is healthy. Each problem is listed with its cause and one
command to run. status checks the cloud resources, the nodes, etcd and its quorum,
Kubernetes, and the expiry dates of credentials. It also repeats the checks that up
runs. --verbose shows all results. If you pass several environments, status prints one
line for each.

Exit codes: 0 if the estate is healthy, 1 if something is wrong or the estate does not
exist, 3 if a node belongs to another cluster, 4 if the nodes cannot be reached, or if
a check could not run and the others found nothing.`,
		Example: `  bastide status envs/staging
  bastide status envs/*
  bastide status envs/staging --metrics /var/lib/node_exporter/staging.prom`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return a.oneStatus(cmd.Context(), args[0], metrics)
			}
			if metrics != "" {
				return outcome.Refuse("--metrics needs one environment", fmt.Sprintf("there are %d", len(args)),
					"run status once per environment, each time with a different metrics file")
			}
			return a.overview(cmd.Context(), args)
		},
	}
	cmd.Flags().StringVar(&metrics, "metrics", "", "also write the status to this file, for Prometheus")
	cmd.Flags().BoolVar(&a.verbose, "verbose", false, "also list the consequences of each problem, and what is healthy")
	return a.reports(cmd)
}

// status reads an estate. With an error, shown has what was read, and says that the estate is not healthy.
func (a *app) status(ctx context.Context, path string, c session.Config) (shown status.Reading, err error) {
	name := ""
	c.RemembersHosts = true
	if !a.verbose { // the verdict comes first, and the problems name silent nodes and missing charts
		c.Note, c.Charts = func(string, string) {}, func(string) {}
	}
	err = a.in(ctx, path, c, func(ctx context.Context, s operation.Env) error {
		name = s.Estate.Name
		st, err := status.Read(ctx, s)
		if err != nil {
			return err
		}
		a.reportSurvey(ctx, s, st.Survey)
		shown = status.Reading{Status: status.Judge(name, st), At: time.Now()}
		return st.Err()
	})
	if shown.Failed() {
		shown = status.Unread(name, err)
	}
	return shown, err
}

func (a *app) oneStatus(ctx context.Context, path, metrics string) error {
	if err := refuseForeignFile(metrics, "--metrics", "# TYPE bastide_"); err != nil {
		return err
	}

	shown, err := a.status(ctx, path, statusConfig)
	shown.Verbose = a.verbose
	if !shown.Failed() {
		a.ui.Status(shown.Status)
	}
	if metrics != "" && !errors.Is(ctx.Err(), context.Canceled) {
		if failed := prometheus.WriteToTextfile(metrics, ui.Metrics(shown.Status, shown.At)); failed != nil && err == nil {
			return outcome.Fail("the metrics were not written", failed.Error(), "name another file with --metrics")
		} else if failed != nil {
			a.ui.Warn("the metrics were not written: " + failed.Error())
		}
	}
	if err == nil && !shown.Healthy {
		return exit(status.Code(shown.Causes))
	}
	return err
}

// overview shows one line for each of several environments. It fails if one of them is not healthy.
func (a *app) overview(ctx context.Context, paths []string) error {
	var o status.Overview
	for _, path := range paths {
		shown, err := a.status(ctx, path, statusConfig)
		if ctx.Err() != nil {
			return err
		}
		o.Add(path, shown.Status, err)
	}
	if a.simulated.Load() {
		a.Notice("these estates are simulated")
	}
	a.ui.Table(ui.Table{Kind: "overview", Columns: []string{"ENV", "ESTATE", "NODES", "STATE"}, Rows: o.Rows})
	if o.Code != outcome.Done {
		return exit(o.Code)
	}
	return nil
}

func (a *app) watchCommand() *cobra.Command {
	w := status.Watcher{Print: a.printChanges, Notice: a.Notice}
	cmd := env(&cobra.Command{
		Use:   "watch ENV",
		Short: "Run status repeatedly, and print what changes",
		Long: `Check the status at regular intervals, and print each problem when it begins and when it
ends. With --listen, Prometheus can scrape the latest status at /metrics. watch runs
until you stop it. In a cron job, use status instead, with its exit code and --metrics.

watch only reports. maintain --every runs the same checks, but also sends alerts and
does the maintenance that the file allows, so you do not need both.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide watch envs/staging
  bastide watch envs/staging --every 5m --listen 127.0.0.1:9750`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if w.Every < time.Second {
				return outcome.Refuse(fmt.Sprintf("--every %s is not possible", w.Every), "each check queries every node",
					"give one second or more, such as 1m")
			}

			config := statusConfig
			config.Openings = new(session.Openings)
			w.Read = func(ctx context.Context) (status.Reading, error) { return a.status(ctx, args[0], config) }
			return w.Run(cmd.Context())
		},
	})
	cmd.Flags().DurationVar(&w.Every, "every", time.Minute, "interval between checks")
	cmd.Flags().StringVar(&w.Listen, "listen", "", "serve Prometheus metrics on this address and port (default: off)")
	return cmd
}

// printChanges says which problems began, and which ended.
func (a *app) printChanges(changes []string, r status.Reading) {
	var document *ui.Status // nil if nothing was read
	if !r.Failed() {
		document = &r.Status
	}
	a.ui.Result("watch", withTime(time.Now(), changes)+ui.Mark(a.simulated.Load()), struct {
		Problems []string          `json:"problems"`
		Causes   []problem.Problem `json:"causes"`
		Status   *ui.Status        `json:"status,omitempty"`
	}{append([]string{}, r.Problems...), append([]problem.Problem{}, r.Causes...), document})
}

// withTime puts the time of day before each line.
func withTime(at time.Time, lines []string) string {
	prefix := at.Format(time.TimeOnly) + " "
	return prefix + strings.Join(lines, "\n"+prefix)
}
