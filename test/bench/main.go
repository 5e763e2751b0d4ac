// Bench measures bastide in the simulated region: plan with add-ons against OpenTofu, status and up, plan against its
// slowest chain of calls
// with 5, 50 and 200 nodes, up against the longest chain of simulated delays, and the size
// and start time of the binary. It prints tables and fails only if it cannot measure
// something.
//
//	make bench
//	make bench ARGS="-nodes 5 -up=false"
//	make bench-plan ARGS="-table 5"
//	make bench-plan ARGS="-table 5 -scale 1 -objects=false -hold"
//	make bench-plan ARGS="-env examples/private -baseline /path/to/older/bastide"
//
// With -daily, it measures the commands of every day instead, and sorts them by the gap to their goals.
//
//	make bench-daily ARGS="-runs 9 -baseline /path/to/older/bastide"
//	BENCH_CHAIN=1 make bench-daily ARGS="-rows release -scale 1 -runs 1 -hold"
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// config has the options of a run.
type config struct {
	binary string // the program under test, as it is released
	env    string // the environment that is scaled
	dir    string // scratch folder
	nodes  []int
	runs   int
	up     bool
	roll   int     // workers of the estate that is rolled; 0: none is
	raise  float64 // speed at which the estates for plan are raised and kept
	keep   bool

	claim   bool // only its restore is measured
	restore bool // only that is measured

	daily bool           // only the commands of every day are measured
	rows  *regexp.Regexp // chooses among them

	table      []int         // sizes of the estates with add-ons whose commands run side by side
	tableSpeed float64       // of their regions
	objects    bool          // the first of them is also planned with more objects
	bastion    time.Duration // the round trip
	production bool          // they follow the production checklist instead of env
	scale      int           // the first of them is also measured with this many times the restore points and claims
	baseline   string        // another binary, whose plan runs in the same turns
	hold       bool          // the last region keeps running
	receiver   string        // the URL that accepts their alerts and heartbeats
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c, err := parse()
	if err == nil {
		err = run(ctx, c)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func parse() (config, error) {
	var c config
	var nodes, table, rows string
	flag.StringVar(&c.binary, "binary", "bin/bastide", "the program to measure")
	flag.StringVar(&c.env, "env", "",
		"the environment whose first pool is grown (default: the production checklist's for -table, else examples/private)")
	flag.StringVar(&c.dir, "dir", os.TempDir(), "where the scratch folder is created")
	flag.StringVar(&nodes, "nodes", "5,50,200", "sizes of estates to plan")
	flag.IntVar(&c.runs, "runs", 5, "how often each is measured; the median counts")
	flag.BoolVar(&c.up, "up", true, "measure up as well")
	flag.IntVar(&c.roll, "roll", 20, "upgrade 5 control plane nodes and this many workers one by one; 0 leaves it out")
	flag.Float64Var(&c.raise, "raise", 2, "speed at which the estates for plan are raised and stand")
	flag.BoolVar(&c.keep, "keep", false, "leave the scratch folder")
	flag.StringVar(&table, "table", "5,50", "sizes of estates whose plan, status and up run side by side with OpenTofu")
	flag.Float64Var(&c.tableSpeed, "table-speed", 8, "speed at which those are raised and stand")
	flag.BoolVar(&c.objects, "objects", true, "plan the first of them with 300 and 3000 objects too")
	flag.DurationVar(&c.bastion, "bastion", 30*time.Millisecond, "their round trip to the bastion")
	flag.BoolVar(&c.claim, "claim", false, "measure only the restore of a claim")
	flag.BoolVar(&c.restore, "restore", false, "measure only the restore of a point")
	flag.BoolVar(&c.daily, "daily", false, "measure only the commands of every day, on the preset small")
	flag.StringVar(&rows, "rows", "", "with -daily: measure only the rows whose names match this regular expression")
	flag.IntVar(&c.scale, "scale", 10,
		"without -env: also measure the table's first size with this many times the restore points and claims, "+
			"or with -daily the objects, claims and add-ons; 1 skips it")
	flag.StringVar(&c.baseline, "baseline", "",
		"an older binary, whose plan runs in the table's turns; with -env or -daily, it is measured in its own region")
	flag.BoolVar(&c.hold, "hold", false,
		"end with the table, and keep its last region running with the delays on until interrupted")
	flag.Parse()

	if c.env == "" {
		c.production = true
		c.env = "examples/private"
	}
	if c.baseline != "" {
		if _, err := exec.LookPath(c.baseline); err != nil {
			return c, fmt.Errorf("-baseline: %w", err)
		}
	}

	var err error
	if c.nodes, err = sizes("-nodes", nodes); err != nil {
		return c, err
	}
	if c.table, err = sizes("-table", table); err != nil {
		return c, err
	}
	if c.rows, err = regexp.Compile(rows); err != nil {
		return c, fmt.Errorf("-rows: %w", err)
	}
	if c.runs < 1 {
		return c, errors.New("-runs must be at least 1")
	}
	binary, err := filepath.Abs(c.binary)
	if err != nil {
		return c, err
	}
	c.binary = binary
	_, err = os.Stat(binary)
	return c, err
}

func sizes(flag, list string) (out []int, err error) {
	for _, text := range strings.Split(list, ",") {
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 4 {
			return nil, fmt.Errorf("%s %s: %q is no number of nodes from 4 up", flag, list, text)
		}
		out = append(out, n)
	}
	return out, nil
}

func run(ctx context.Context, c config) error {
	scratch, err := os.MkdirTemp(c.dir, "bastide-bench-")
	if err != nil {
		return fmt.Errorf("-dir: %w", err)
	}
	c.dir = scratch
	if c.keep {
		fmt.Fprintln(os.Stderr, "the scratch folder is", scratch)
	} else {
		defer func() { _ = os.RemoveAll(scratch) }() // the results do not depend on it
	}
	if c.daily {
		return runDaily(ctx, c)
	}
	if c.claim {
		return measureClaim(ctx, c, os.Stdout)
	}
	if c.restore {
		return measureRestore(ctx, c, os.Stdout)
	}
	b, err := measureBinary(ctx, c)
	if err != nil {
		return err
	}
	b.print(os.Stdout)
	if len(c.table) > 0 {
		if err := runSpeed(ctx, c); err != nil || c.hold {
			return err
		}
	}
	var plans []planResult
	for _, n := range c.nodes {
		r, err := measurePlan(ctx, c, n)
		if err != nil {
			return fmt.Errorf("plan at %d nodes: %w", n, err)
		}
		plans = append(plans, r)
	}
	printPlans(os.Stdout, plans)
	if c.up {
		u, err := measureUp(ctx, c)
		if err != nil {
			return fmt.Errorf("up: %w", err)
		}
		printUps(os.Stdout, u)
	}
	if c.roll == 0 {
		return nil
	}
	r, err := measureRoll(ctx, c, size{5, c.roll})
	if err != nil {
		return fmt.Errorf("roll: %w", err)
	}
	r.print(os.Stdout)
	return nil
}
