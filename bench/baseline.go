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
