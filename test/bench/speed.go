package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// sample is a run of a command.
type sample struct {
	outcomeOf
	calls   map[string]int // by service
	dryRuns int
	chain   time.Duration

	regionCPU time.Duration // of the simulated region's process tree meanwhile, including its background work
}

// sideBySide has the median runs on one estate with its add-ons. What was not measured is zero.
type sideBySide struct {
	nodes                        int
	scale                        int    // multiplies the restore points and claims
	baseline                     sample // plan of another binary
	plan, cold, status, up, tofu sample
	maintain                     sample // a round with nothing to do
	few, many                    sample // plan with more objects

	idle  idleLoad // shortly after up
	older olderRegion
}

func (r sideBySide) size() size { return size{3, r.nodes - 3} }

// Objects of all add-ons, when their number is measured.
const (
	fewObjects  = 300
	manyObjects = 3000
)

// create creates the estate with its add-ons.
func (s *scene) create(ctx context.Context, c config, r sideBySide) error {
	fmt.Fprintf(os.Stderr, "bench: creating an estate with add-ons: %s\n", r.label())
	if c.production {
		return s.createProduction(ctx, c.receiver, r.scale)
	}
	_, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m")
	return err
}

// measureSpeed creates the estate, and runs the commands in turns, so that the same load meets all.
func (s *scene) measureSpeed(ctx context.Context, c config, r *sideBySide, objects bool) error {
	if err := s.create(ctx, c, *r); err != nil {
		return err
	}

	idle, err := s.measureIdle(ctx)
	if err != nil {
		return err
	}
	r.idle = idle

	plan := s.emptyPlan(ctx)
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
	others, err := s.comparisons(ctx, c, r)
	if err != nil {
		return err
	}
	if err := s.inTurns(ctx, c, append(turns, others...)...); err != nil {
		return err
	}

	if baselineReadsFile := c.baseline != "" && !c.production; baselineReadsFile {
		if r.older, err = measureOlderRegion(ctx, c, *r, s); err != nil {
			return fmt.Errorf("with the baseline: %w", err)
		}
	}
	if !objects {
		return nil
	}

	if r.few, err = s.withObjects(ctx, c, fewObjects, plan); err != nil {
		return err
	}
	r.many, err = s.withObjects(ctx, c, manyObjects, plan)
	return err
}

// comparisons returns the turns of OpenTofu and the baseline, if they are available.
func (s *scene) comparisons(ctx context.Context, c config, r *sideBySide) ([]turn, error) {
	if r.scale > 1 {
		return nil, nil
	}
	tofu, err := s.openTofu(ctx)
	if err != nil {
		return nil, err
	}
	turns := []turn{{&r.tofu, tofu}}

	if c.baseline != "" {
		baseline, err := s.baselinePlan(ctx, c.baseline)
		if err != nil {
			return nil, err
		}
		turns = append(turns, turn{&r.baseline, baseline})
	}
	return slices.DeleteFunc(turns, func(t turn) bool { return t.run == nil }), nil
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

// debugLine is any line of --debug. In an error, these lines would bury the reason.
var debugLine = regexp.MustCompile(`(?m)^bastide: debug: .*\n`)

// traced is the line of --debug for a call.
var traced = regexp.MustCompile(`(?m)debug: (\d{4}-\S+Z) (\w+) (.*) -> .* \(([\d.]+m?s)\)$`)

// sampler runs a command. The region does not see the calls of Kubernetes, so they are counted from --debug.
func (s *scene) sampler(ctx context.Context, args ...string) func() (sample, error) {
	return func() (sample, error) {
		before := treeCPU(s.Access.PID)
		// The flag comes early, because bastide kubectl passes on all that follows the environment.
		o, err := s.bastide(ctx, slices.Concat(args[:1], []string{"--debug"}, args[1:])...)
		if err != nil {
			return sample{}, err
		}
		regionCPU := treeCPU(s.Access.PID) - before

		if os.Getenv("BENCH_CHAIN") != "" {
			fmt.Fprintf(os.Stderr, "%s began %s\n%s%s ended\n", o.begin.UTC().Format(time.RFC3339Nano), args[0], o.output,
				o.end.UTC().Format(time.RFC3339Nano))
		}

		out, err := sampleOf(o)
		if err != nil {
			return sample{}, err
		}
		out.regionCPU = regionCPU
		return out, nil
	}
}

// emptyPlan returns a function that runs plan, and fails unless the plan is empty.
func (s *scene) emptyPlan(ctx context.Context) func() (sample, error) {
	return s.sampler(ctx, "plan", s.Stage.Env, "--exit-code")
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

// prepareTable replaces c.env with a scratch environment that has its charts, and prints what the table measures.
func (c *config) prepareTable(ctx context.Context) error {
	env := filepath.Join(c.dir, "pinned")
	err := errors.Join(os.RemoveAll(env), os.MkdirAll(c.dir, 0o700))
	if err != nil {
		return err
	}

	title := c.env
	if c.production {
		title = fmt.Sprintf("The production checklist's estate, with %d restore points", retainedPoints)
		err = writeProduction(ctx, c.binary, env)
	} else {
		err = os.CopyFS(env, os.DirFS(c.env))
	}
	if err != nil {
		return err
	}
	c.env = env

	charts, err := pinCharts(ctx, env)
	if err != nil {
		return fmt.Errorf("charts: %w", err)
	}
	fmt.Printf("\n%s\n%s%s", title, charts, c.conditions())
	return nil
}

// conditions returns a line that says how inTurns measures.
func (c config) conditions() string {
	return fmt.Sprintf(
		"%s added to every call of Scaleway and object storage, %s round trip to the bastion, medians of %d\n",
		added, c.bastion, c.runs)
}

// tableEstates lists the estates to measure, each of which gets its own region.
func (c config) tableEstates() []sideBySide {
	var estates []sideBySide
	for _, nodes := range c.table {
		estates = append(estates, sideBySide{nodes: nodes, scale: 1})
	}
	if c.production && c.scale > 1 {
		estates = append(estates, sideBySide{nodes: c.table[0], scale: c.scale})
	}
	return estates
}

// runSpeed measures and prints the table. After a failure, it prints what was measured before.
func runSpeed(ctx context.Context, c config) error {
	if err := c.prepareTable(ctx); err != nil {
		return err
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	c.receiver = receiver.URL

	results := c.tableEstates()
	last, err := measureEstates(ctx, c, results)
	printSpeed(os.Stdout, results)
	if last == nil {
		return err
	}
	defer func() { _ = last.Close() }()

	if !c.hold || ctx.Err() != nil {
		return err
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
	}
	return errors.Join(err, last.hold(ctx, c))
}

// measureEstates fills in the results until one fails. The caller closes the last region, unless it is nil.
func measureEstates(ctx context.Context, c config, results []sideBySide) (last *scene, err error) {
	for i := range results {
		if last != nil {
			_ = last.Close()
		}
		r := &results[i]

		if last, err = open(ctx, c, r.size(), c.tableSpeed); err != nil {
			return nil, err
		}
		if err := last.measureSpeed(ctx, c, r, c.objects && i == 0); err != nil {
			return last, fmt.Errorf("%s: %w", r.label(), err)
		}
	}
	return last, nil
}
