package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// sample is a run of a command.
type sample struct {
	outcomeOf
	calls   map[string]int // by service
	dryRuns int
	chain   time.Duration
}

// sideBySide has the median runs on one estate with its add-ons. What was not measured is zero.
type sideBySide struct {
	nodes                        int
	plan, cold, status, up, tofu sample
	maintain                     sample // a round with nothing to do
	few, many                    sample // plan with more objects
}

// Objects of all add-ons, when their number is measured.
const (
	fewObjects  = 300
	manyObjects = 3000
)

// measureSpeed creates the environment with its add-ons, and runs the commands in turns, so that the same load meets
// all.
func measureSpeed(ctx context.Context, c config, nodes int, objects bool) (sideBySide, error) {
	r := sideBySide{nodes: nodes}
	s, err := open(ctx, c, size{3, nodes - 3}, c.tableSpeed)
	if err != nil {
		return r, err
	}
	defer func() { _ = s.Close() }()
	fmt.Fprintf(os.Stderr, "bench: raising %d nodes with add-ons\n", nodes)
	if _, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m"); err != nil {
		return r, err
	}
	plan := s.sampler(ctx, "plan", s.Stage.Env, "--exit-code") // 0 means that it is empty
	turns := []turn{
		{&r.cold, func() (sample, error) {
			if err := os.RemoveAll(filepath.Join(s.Stage.Env, ".bastide", "cache")); err != nil {
				return sample{}, err
			}
			return plan()
		}},
		{&r.plan, plan},
		{&r.status, s.sampler(ctx, "status", s.Stage.Env)},
		{&r.maintain, s.sampler(ctx, "maintain", s.Stage.Env)},
		{&r.up, s.sampler(ctx, "up", s.Stage.Env, "--yes")},
	}
	if tofuPlan, err := s.openTofu(ctx); err != nil {
		return r, err
	} else if tofuPlan != nil {
		turns = append(turns, turn{&r.tofu, tofuPlan})
	}
	if err := s.inTurns(ctx, c, turns...); err != nil || !objects {
		return r, err
	}
	if r.few, err = s.withObjects(ctx, c, fewObjects, plan); err != nil {
		return r, err
	}
	r.many, err = s.withObjects(ctx, c, manyObjects, plan)
	return r, err
}

// turn is a command to measure, and the place for its median run.
type turn struct {
	median *sample
	run    func() (sample, error)
}

// inTurns switches the region's delays on, runs the commands in turn several times, and switches the delays off again.
func (s *scene) inTurns(ctx context.Context, c config, turns ...turn) error {
	if err := s.slow(ctx, c.tableSpeed, added, 0, c.bastion); err != nil {
		return err
	}
	samples := make([][]sample, len(turns))
	for range c.runs {
		for i, t := range turns {
			one, err := t.run()
			if err != nil {
				return err
			}
			samples[i] = append(samples[i], one)
		}
	}
	for i, t := range turns {
		slices.SortFunc(samples[i], func(a, b sample) int { return cmp.Compare(a.wall(), b.wall()) })
		*t.median = samples[i][len(samples[i])/2]
	}
	return s.slow(ctx, c.tableSpeed, 0, 0, 0)
}

// traced is a line of --debug.
var traced = regexp.MustCompile(`(?m)debug: (\d{4}-\S+Z) (\w+) (.*) -> .* \(([\d.]+m?s)\)$`)

// sampler runs a command. The region does not see the calls of Kubernetes, so they are counted from --debug.
func (s *scene) sampler(ctx context.Context, args ...string) func() (sample, error) {
	return func() (sample, error) {
		o, err := s.bastide(ctx, append(args, "--debug")...)
		if err != nil {
			return sample{}, err
		}
		if os.Getenv("BENCH_CHAIN") != "" {
			fmt.Fprintf(os.Stderr, "%s began %s\n%s%s ended\n", o.begin.UTC().Format(time.RFC3339Nano), args[0], o.output,
				o.end.UTC().Format(time.RFC3339Nano))
		}
		return sampleOf(o)
	}
}

func sampleOf(o outcomeOf) (sample, error) {
	out := sample{outcomeOf: o, calls: map[string]int{}}
	var spans []span
	for _, line := range traced.FindAllStringSubmatch(o.output, -1) {
		began, err := time.Parse(time.RFC3339, line[1])
		if err != nil {
			return out, err
		}
		took, err := time.ParseDuration(line[4])
		if err != nil {
			return out, err
		}
		out.calls[line[2]]++
		if strings.Contains(line[3], "dryRun=") {
			out.dryRuns++
		}
		spans = append(spans, span{line[3], began, began.Add(max(took-time.Millisecond, 0))}) // both are rounded
	}
	_, out.chain = chain(spans)
	return out, nil
}

func printSpeed(w io.Writer, c config, charts string, results []sideBySide) {
	_, _ = fmt.Fprintf(w,
		"\n%s with its add-ons (%s): %s added to every call of Scaleway, a round trip of %s to the bastion, medians of %d\n",
		c.env, charts, added, c.bastion, c.runs)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	line := func(format string, values ...any) { _, _ = fmt.Fprintf(t, format+"\n", values...) }
	line("nodes\tcommand\twall\tchain\tCPU\tmemory\tScaleway\tTalos\tKubernetes\tdry runs")
	for _, r := range results {
		for _, row := range []struct {
			what string
			sample
		}{{"plan", r.plan}, {"plan, cold cache", r.cold}, {"status", r.status}, {"maintain, nothing to do", r.maintain},
			{"up, nothing to do", r.up},
			{fmt.Sprintf("plan, %d objects", fewObjects), r.few}, {fmt.Sprintf("plan, %d objects", manyObjects), r.many},
			{"tofu plan", r.tofu}} {
			if row.wall() > 0 {
				line("%d\t%s\t%.2f s\t%.2f s\t%.2f s\t%d MB\t%d\t%d\t%d\t%d", r.nodes, row.what, row.wall().Seconds(),
					row.chain.Seconds(), row.cpu.Seconds(),
					row.peak>>20, row.calls["scaleway"]+row.calls["storage"], row.calls["talos"], row.calls["kubernetes"], row.dryRuns)
			}
		}
	}
	_ = t.Flush()
	line("\nside by side\tmeasured\tgoal")
	for _, r := range results {
		ratio := func(what string, a, b time.Duration, goal string) {
			if a > 0 && b > 0 {
				line("%s, %d nodes\t%.2f\t%s", what, r.nodes, a.Seconds()/b.Seconds(), goal)
			}
		}
		ratio("plan / tofu plan", r.plan.wall(), r.tofu.wall(), map[int]string{5: "at most 0.4", 50: "at most 0.15"}[r.nodes])
		ratio("plan with a cold cache / tofu plan", r.cold.wall(), r.tofu.wall(), "")
		ratio("plan / its slowest chain of calls", r.plan.wall(), r.plan.chain, "at most 1.5")
		ratio("status / plan", r.status.wall(), r.plan.wall(), "at most 1.3")
		ratio("maintain with nothing to do / status", r.maintain.wall(), r.status.wall(), "at most 1.3")
		ratio("up with nothing to do / plan", r.up.wall(), r.plan.wall(), "at most 1.3")
		ratio(fmt.Sprintf("plan with %d objects / with %d", manyObjects, fewObjects), r.many.wall(),
			r.few.wall(), "at most 5")
		if r.many.peak > 0 {
			line("memory with %d objects\t%d MB\tunder 400 MB", manyObjects, r.many.peak>>20)
		}
	}
	_ = t.Flush()
}

// runSpeed measures and prints the table.
func runSpeed(ctx context.Context, c config) error {
	named := c
	charts, err := c.pinCharts(ctx)
	if err != nil {
		return fmt.Errorf("charts: %w", err)
	}
	var results []sideBySide
	defer func() { printSpeed(os.Stdout, named, charts, results) }() // also if a larger estate fails
	for i, n := range c.table {
		r, err := measureSpeed(ctx, c, n, c.objects && i == 0)
		if err != nil {
			return fmt.Errorf("add-ons at %d nodes: %w", n, err)
		}
		results = append(results, r)
	}
	return nil
}
