package cli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/status"
	"bastide/internal/outcome"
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
		Short: "Show the cloud, the nodes, etcd with its quorum, and Kubernetes",
		Long: `Show the cloud resources, the nodes, etcd with its quorum, Kubernetes, and when
credentials expire. status repeats the checks of up on the running nodes. Of several
environments it shows one line each.

Exit codes: 0 if the estate is healthy, 1 if something is wrong (the last lines say
what), 3 if a node belongs to another cluster, 4 if the nodes cannot be reached.`,
		Example: `  bastide status envs/staging
  bastide status envs/*
  bastide status envs/staging --metrics /var/lib/node_exporter/staging.prom`,
	}
	one := a.with(statusConfig, func(ctx context.Context, s operation.Env) error {
		shown, err := a.status(ctx, s)
		if shown.Estate != "" {
			a.ui.Status(shown)
		}
		if err != nil {
			return err
		}
		if metrics != "" {
			if err := prometheus.WriteToTextfile(metrics, ui.Metrics(shown, time.Now())); err != nil {
				return outcome.Fail("the metrics were not written", err.Error(), "name another file with --metrics")
			}
		}
		if !shown.Healthy {
			return exit(outcome.Failed)
		}
		return nil
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 {
			return one(cmd, args)
		}
		if metrics != "" {
			return outcome.Refuse("--metrics needs one environment", fmt.Sprintf("there are %d", len(args)), "run status for each, with a file of its own")
		}
		return a.overview(cmd, args)
	}
	cmd.Flags().StringVar(&metrics, "metrics", "", "also write the status to this file, for Prometheus")
	return a.reports(cmd)
}

// status reads an estate. If the cluster cannot be reached, it returns what it read and an error.
func (a *app) status(ctx context.Context, s operation.Env) (ui.Status, error) {
	st, err := status.Read(ctx, s)
	if err != nil {
		return ui.Status{}, err
	}
	a.reportSurvey(ctx, s, st.Survey)
	return status.Judge(s.Estate.Name, st), cmp.Or(st.Survey.WrongCluster, st.Survey.NoAccess)
}

// overview shows one line for each of several environments. It fails if one of them is not healthy.
func (a *app) overview(cmd *cobra.Command, paths []string) error {
	t := ui.Table{Kind: "overview", Columns: []string{"ENV", "ESTATE", "NODES", "STATE"}}
	worst := outcome.Done
	for _, path := range paths {
		var shown ui.Status
		err := a.with(statusConfig, func(ctx context.Context, s operation.Env) (err error) {
			shown, err = a.status(ctx, s)
			return err
		})(cmd, []string{path})
		if cmd.Context().Err() != nil {
			return err
		}
		row, code := overviewOf(shown, err)
		t.Rows = append(t.Rows, append([]string{path}, row...))
		worst = max(worst, code)
	}
	a.ui.Table(t)
	if worst != outcome.Done {
		return exit(worst)
	}
	return nil
}

// overviewOf says in a few words how an estate is.
func overviewOf(s ui.Status, err error) ([]string, outcome.Code) {
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		return []string{s.Estate, "", "unknown: " + first}, outcome.CodeOf(err)
	}
	nodes := ""
	if k := s.Kubernetes; k != nil {
		nodes = fmt.Sprintf("%d of %d ready", k.Ready, k.Nodes)
	}
	switch {
	case len(s.Problems) > 1:
		return []string{s.Estate, nodes, fmt.Sprintf("%d problems, the first: %s", len(s.Problems), s.Problems[0])}, outcome.Failed
	case len(s.Problems) == 1:
		return []string{s.Estate, nodes, "problem: " + s.Problems[0]}, outcome.Failed
	case len(s.Cloud) == 0:
		return []string{s.Estate, nodes, "no resources at Scaleway"}, outcome.Done
	}
	return []string{s.Estate, nodes, "healthy"}, outcome.Done
}

func (a *app) watchCommand() *cobra.Command {
	w := &watch{app: a}
	cmd := env(&cobra.Command{
		Use:   "watch ENV",
		Short: "Repeat status, and say what changes",
		Long: `Read the status again and again, and print each problem when it begins and when it
ends. With --listen, Prometheus can read the last status at /metrics. watch runs until
you stop it. In a cron job, use status with its exit code and --metrics.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide watch envs/staging
  bastide watch envs/staging --every 5m --listen 127.0.0.1:9750`,
		RunE: func(cmd *cobra.Command, args []string) error { return w.run(cmd, args) },
	})
	cmd.Flags().DurationVar(&w.every, "every", time.Minute, "time between two readings")
	cmd.Flags().StringVar(&w.listen, "listen", "", "address and port for Prometheus; nothing listens without it")
	return cmd
}

// watch compares each status with the one before.
type watch struct {
	*app
	every  time.Duration
	listen string
	last   atomic.Pointer[prometheus.Gatherer]
	known  []string // the present problems
	begun  bool
}

func (w *watch) run(cmd *cobra.Command, args []string) error {
	if w.every < time.Second {
		return outcome.Refuse(fmt.Sprintf("--every %s is not possible", w.every), "each reading asks all nodes", "give one second or more, such as 1m")
	}
	if w.listen != "" {
		stop, err := w.serve()
		if err != nil {
			return err
		}
		defer stop()
	}
	look := w.with(statusConfig, func(ctx context.Context, s operation.Env) error {
		shown, err := w.status(ctx, s)
		if err != nil {
			return err
		}
		m := ui.Metrics(shown, time.Now())
		w.last.Store(&m)
		w.compare(shown.Problems, shown)
		return nil
	})
	for {
		if err := look(cmd, args); err != nil {
			if cmd.Context().Err() != nil {
				return nil // the user stopped it
			}
			if !w.begun && outcome.CodeOf(err) == outcome.Refused {
				return err // the file or a credential is wrong
			}
			w.compare([]string{"the status could not be read: " + strings.ReplaceAll(err.Error(), "\n", "; ")}, nil)
		}
		select {
		case <-cmd.Context().Done():
			return nil
		case <-time.After(w.every):
		}
	}
}

// subject is what a problem is about. Its details change from one reading to the next.
func subject(problem string) string {
	s, _, _ := strings.Cut(problem, ": ")
	return s
}

// compare prints the problems that began and those that ended.
func (w *watch) compare(problems []string, document any) {
	now := time.Now().Format(time.TimeOnly)
	among := func(list []string, p string) bool {
		return slices.ContainsFunc(list, func(other string) bool { return subject(other) == subject(p) })
	}
	var lines []string
	for _, p := range problems {
		if !among(w.known, p) {
			lines = append(lines, now+" problem: "+p)
		}
	}
	for _, p := range w.known {
		if !among(problems, p) {
			lines = append(lines, now+" solved: "+subject(p))
		}
	}
	if len(problems) == 0 && (len(lines) > 0 || !w.begun) {
		lines = append(lines, now+" healthy")
	}
	w.known, w.begun = problems, true
	if len(lines) > 0 {
		w.ui.Result("watch", strings.Join(lines, "\n"), struct {
			Problems []string `json:"problems"`
			Status   any      `json:"status,omitempty"`
		}{append([]string{}, problems...), document})
	}
}

// serve answers Prometheus with the last status that could be read.
func (w *watch) serve() (stop func(), err error) {
	l, err := net.Listen("tcp", w.listen)
	if err != nil {
		return nil, outcome.Refuse("cannot listen on "+w.listen, err.Error(), "give a free address and port, such as 127.0.0.1:9750")
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		if m := w.last.Load(); m != nil {
			return (*m).Gather()
		}
		return nil, nil
	}), promhttp.HandlerOpts{}))
	s := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = s.Serve(l) }()
	w.ui.Notice("metrics are at http://" + l.Addr().String() + "/metrics")
	return func() { _ = s.Close() }, nil
}
