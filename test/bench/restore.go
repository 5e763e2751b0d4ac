package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// restoreEstate has two volumes and a database.
const restoreEstate = "test/bench/testdata/restore"

// measureRestore restores a point at the real speed, and compares the whole command and the applications' downtime
// with their longest chains of delays.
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
	down, err := s.downtime(ctx, last)
	if err != nil {
		return err
	}
	return errors.Join(s.compare(ctx, w, "a point restored at speed 1", last),
		s.compare(ctx, w, "the applications' downtime", down))
}

// downtime lasts from the call that stops the first worker until the restore has ended and the application is ready.
func (s *scene) downtime(ctx context.Context, restore outcomeOf) (down outcomeOf, err error) {
	ready, err := s.bastide(ctx, "door", s.Stage.Env, "--", "kubectl", "rollout", "status", "statefulset/store")
	if err != nil {
		return down, err
	}
	calls, err := s.calls(ctx)
	for _, call := range calls {
		if call.Time.After(restore.begin) && call.Method == http.MethodPost && strings.HasSuffix(call.Path, "/action") {
			return outcomeOf{begin: call.Time, end: ready.end}, nil
		}
	}
	return down, cmp.Or(err, errors.New("the restore stopped no worker"))
}

func (s *scene) compare(ctx context.Context, w io.Writer, what string, o outcomeOf) error {
	_, all, err := s.delays(ctx, o)
	if err != nil {
		return err
	}
	links, minimum := chain(all)
	explain(o, links)
	_, err = fmt.Fprintf(w, "%s: %.1f s, %.2f times the minimum of %.1f s\n", what,
		o.wall().Seconds(), o.wall().Seconds()/minimum.Seconds(), minimum.Seconds())
	return err
}
