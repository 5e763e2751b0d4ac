package main

import (
	"context"
	"fmt"
	"io"
)

// restoreEstate has two volumes and a database.
const restoreEstate = "bench/testdata/restore"

// measureRestore restores a point at the real speed, and compares that with its longest chain of delays.
func measureRestore(ctx context.Context, c config, w io.Writer) error {
	c.env = restoreEstate
	s, err := open(ctx, c, size{1, 2}, 1)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	env := s.Stage.Env
	var last outcomeOf
	for _, args := range [][]string{{"up", env, "--yes"}, {"backup", "create", env},
		{"restore", env, "--point", "latest", "--confirm", "restore"}} {
		if last, err = s.bastide(ctx, args...); err != nil {
			return err
		}
	}
	_, all, err := s.delays(ctx, last)
	if err != nil {
		return err
	}
	links, minimum := chain(all)
	explain(last, links)
	_, err = fmt.Fprintf(w, "a point restored at speed 1: %.1f s, %.2f times the minimum of %.1f s\n",
		last.wall().Seconds(), last.wall().Seconds()/minimum.Seconds(), minimum.Seconds())
	return err
}
