package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// baselinePlan returns a function that runs another binary's plan, or nil if that binary cannot plan the estate.
func (s *scene) baselinePlan(ctx context.Context, binary string) (func() (sample, error), error) {
	// The copy has its own cache, which the turn with a cold cache does not delete.
	env := filepath.Join(filepath.Dir(s.Stage.Env), "baseline")
	if err := os.CopyFS(env, os.DirFS(s.Stage.Env)); err != nil {
		return nil, err
	}
	older := &scene{Play: new(*s.Play)}
	older.Program = binary

	if _, err := older.bastide(ctx, "plan", env); err != nil {
		fmt.Printf("\nThe baseline is left out, because its plan fails. Use -env with a file that it can read.\n%v\n", err)
		return nil, ctx.Err()
	}
	if _, err := older.bastide(ctx, "plan", env, "--exit-code"); err != nil {
		fmt.Printf("\nThe baseline's plan is not empty, so it might do more work than an empty one.\n%v\n", err)
	}
	return older.sampler(ctx, "plan", env), nil
}

// olderRegion is what the baseline measures in its own region, on an estate that it has created itself.
type olderRegion struct {
	scene *scene // nil unless the region runs
	idle  idleLoad
	plan  sample
	newer sample // plan of the measured binary in its region, from the same turns
}

// start lets the baseline serve a region and create the estate in it, and measures the idle load.
func (o *olderRegion) start(ctx context.Context, c config, r sideBySide) (err error) {
	c.binary = c.baseline
	c.dir = filepath.Join(c.dir, "baseline")
	if o.scene, err = open(ctx, c, r.size(), c.tableSpeed); err != nil {
		return err
	}

	if err := o.scene.create(ctx, c, r); err != nil {
		return err
	}
	o.idle, err = o.scene.measureIdle(ctx)
	return err
}

// compare runs the plans of both binaries in turns, each in its own region, because a machine's speed can change from
// one minute to the next. Then it stops the baseline's region, which would slow down the other measurements.
func (o *olderRegion) compare(ctx context.Context, c config, newer *scene) error {
	if o.scene == nil {
		return nil
	}
	defer o.stop()

	if err := o.scene.slow(ctx, c.tableSpeed, added, 0, c.bastion); err != nil {
		return err
	}
	return newer.inTurns(ctx, c, turn{&o.newer, newer.emptyPlan(ctx)}, turn{&o.plan, o.scene.emptyPlan(ctx)})
}

// stop ends the baseline's region if it runs.
func (o *olderRegion) stop() {
	if o.scene != nil {
		_ = o.scene.Close()
		o.scene = nil
	}
}
