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
	idle idleLoad
	plan sample
}

// measureOlderRegion lets the baseline serve a region, create the estate in it, and plan it.
func measureOlderRegion(ctx context.Context, c config, r sideBySide) (olderRegion, error) {
	var older olderRegion
	c.binary = c.baseline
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

	err = s.inTurns(ctx, c, turn{&older.plan, s.sampler(ctx, "plan", s.Stage.Env, "--exit-code")})
	return older, err
}
