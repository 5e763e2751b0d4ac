package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"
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
	idle  idleLoad
	plan  sample
	newer sample // plan of the measured binary in its region, from the same turns
}

// measureOlderRegion lets the baseline serve a region and create the estate in it. Then it runs the plans of both
// binaries in turns, because a machine's speed can change by a third from one minute to the next.
func measureOlderRegion(ctx context.Context, c config, r sideBySide, newer *scene) (olderRegion, error) {
	var older olderRegion
	c.binary = c.baseline
	c.dir = filepath.Join(c.dir, "baseline")
	s, err := open(ctx, c, r.size(), c.tableSpeed)
	if err != nil {
		return older, err
	}
	defer func() { _ = s.Close() }()

	if err := s.create(ctx, c, r); err != nil {
		return older, err
	}
	if older.idle, err = s.measureIdle(ctx); err != nil {
		return older, err
	}

	if err := s.slow(ctx, c.tableSpeed, added, 0, c.bastion); err != nil {
		return older, err
	}
	err = newer.inTurns(ctx, c,
		turn{&older.newer, whileSuspended(s, newer.emptyPlan(ctx))},
		turn{&older.plan, whileSuspended(newer, s.emptyPlan(ctx))})
	time.Sleep(catchUp) // for the measurements that follow
	return older, err
}

const (
	catchUp      = 3 * time.Second // in which a region that was suspended does its overdue work
	longestPause = 8 * time.Second // after that, the programs of a suspended region might give up their leases
)

// whileSuspended returns a function that takes a sample while another region uses no processor time.
func whileSuspended(other *scene, run func() (sample, error)) func() (sample, error) {
	return func() (sample, error) {
		resume := suspend(other.Access.PID)
		defer resume()

		time.Sleep(catchUp)
		one, err := run()
		if err == nil && catchUp+one.wall() > longestPause {
			err = fmt.Errorf("a plan took %s, too long to suspend the other region; use fewer nodes", one.wall())
		}
		return one, err
	}
}
