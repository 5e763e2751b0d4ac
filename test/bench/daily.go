package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// draw runs a command once, and fails unless the command did its job.
type draw = func() (sample, error)

// trial is a row that is ready to be measured in one region.
type trial struct {
	run    draw
	beside draw         // optional: the command that the row is compared with
	tidy   func() error // optional: leaves the estate as the next row expects it
}

// reading has the median runs of a row with one binary.
type reading struct {
	run, beside sample
	failure     error // why the baseline could not run the row
}

// dailyResult is a row on the estate of one scale.
type dailyResult struct {
	row      dailyRow
	scale    int
	measured reading
	baseline *reading // nil without -baseline
}

// dailyPair has the regions of one scale.
type dailyPair struct {
	measured *dailyRegion
	baseline *dailyRegion // nil without -baseline
}

// runDaily measures and prints the table of -daily. After a failure, it prints what was measured before.
func runDaily(ctx context.Context, c config) error {
	rows, err := chooseRows(c.rows)
	if err != nil {
		return err
	}
	scales := []int{1}
	if c.scale > 1 {
		scales = append(scales, c.scale)
	}

	var results []dailyResult
	var pair dailyPair
	defer func() { pair.close() }()
	for _, scale := range scales {
		pair.close()
		if pair, err = openPair(ctx, c, scale); err != nil {
			break
		}
		var more []dailyResult
		more, err = pair.measureRows(ctx, rows)
		results = append(results, more...)
		if err != nil {
			break
		}
	}
	fmt.Printf("\nThe preset small, with applications\n%s", c.conditions())
	printDaily(os.Stdout, results)

	if !c.hold || pair.measured == nil || ctx.Err() != nil {
		return err
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
	}
	pair.baseline.close()
	pair.baseline = nil
	return errors.Join(err, pair.measured.hold(ctx, c))
}

// openPair creates the estate with each binary. The caller closes the pair, also after an error.
func openPair(ctx context.Context, c config, scale int) (pair dailyPair, err error) {
	if pair.measured, err = openDaily(ctx, c, c.binary, scale); err != nil || c.baseline == "" {
		return pair, err
	}
	c.dir = filepath.Join(c.dir, "baseline")
	if pair.baseline, err = openDaily(ctx, c, c.baseline, scale); err != nil {
		return pair, fmt.Errorf("with the baseline: %w", err)
	}
	return pair, nil
}

func (p dailyPair) close() {
	p.measured.close()
	p.baseline.close()
}

// measureRows returns the results up to the first row that the measured binary fails.
func (p dailyPair) measureRows(ctx context.Context, rows []dailyRow) (results []dailyResult, err error) {
	for _, row := range rows {
		result := dailyResult{row: row, scale: p.measured.scale}
		fmt.Fprintf(os.Stderr, "bench: %s: %s\n", estateLabel(result.scale), row.name)
		if err := p.measure(ctx, &result); err != nil {
			return results, fmt.Errorf("%s: %s: %w", estateLabel(result.scale), row.name, err)
		}
		results = append(results, result)
	}
	return results, nil
}

// measure runs a row with both binaries in turns, so that the same load meets all. The other region is not suspended
// meanwhile, because most rows take longer than its leases last.
func (p dailyPair) measure(ctx context.Context, result *dailyResult) error {
	t, err := p.measured.begin(ctx, result.row)
	if err != nil {
		return err
	}
	turns := t.turns(&result.measured)

	var older trial
	if p.baseline != nil {
		result.baseline = &reading{}
		older, result.baseline.failure = p.baseline.begin(ctx, result.row)
		turns = append(turns, result.baseline.tolerate(older.turns(result.baseline))...)
		if err := p.baseline.delaysOn(ctx); err != nil {
			return err
		}
	}

	if err := p.measured.inTurns(ctx, p.measured.config, turns...); err != nil {
		return err
	}
	if p.baseline != nil {
		if failure := result.baseline.failure; failure != nil {
			fmt.Fprintln(os.Stderr, "bench: the baseline cannot run this row:", failure)
		}
		if err := p.baseline.end(ctx, older); err != nil {
			return fmt.Errorf("with the baseline: %w", err)
		}
	}
	return p.measured.end(ctx, t)
}

func (t trial) turns(into *reading) []turn {
	turns := []turn{{&into.run, t.run}}
	if t.beside != nil {
		turns = append(turns, turn{&into.beside, t.beside})
	}
	return turns
}

// tolerate returns turns that record the first failure instead of returning it, and do nothing from then on.
func (r *reading) tolerate(turns []turn) (tolerant []turn) {
	for _, t := range turns {
		tolerant = append(tolerant, turn{t.median, func() (one sample, _ error) {
			if r.failure == nil {
				one, r.failure = t.run()
			}
			return one, nil
		}})
	}
	return tolerant
}

// checked returns a draw that also fails if check does. The check is not timed.
func checked(run draw, check func(output string) error) draw {
	return func() (sample, error) {
		one, err := run()
		if err != nil {
			return one, err
		}
		return one, check(debugLine.ReplaceAllString(one.output, ""))
	}
}
