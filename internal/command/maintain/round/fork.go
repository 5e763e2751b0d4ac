package round

import (
	"time"

	"bastide/internal/operation"
	"bastide/internal/session"
)

// Fork returns a round with the same reading for the present task alone. It may run in another goroutine.
func (r *Round) Fork() *Round {
	return &Round{Env: r.Env, Status: r.Status, May: r.May, Now: r.Now, DryRun: r.DryRun, Rights: r.Rights, Busy: r.Busy,
		Working: r.Working, InReplica: r.InReplica, Task: r.Task}
}

// Join takes over what a fork has found and done.
func (r *Round) Join(fork *Round) {
	for _, p := range fork.Problems {
		r.Report(p)
	}
	for _, p := range fork.News {
		r.Tell(p)
	}

	r.Work = append(r.Work, fork.Work...)
	r.Stale = r.Stale || fork.Stale
	r.Origins.Unsure = append(r.Origins.Unsure, fork.Origins.Unsure...)
	r.Origins.Untried = append(r.Origins.Untried, fork.Origins.Untried...)
}

// OwnSession opens a second session for the round's file, which the caller has to close.
func (r *Round) OwnSession(patience time.Duration) operation.Env {
	c := r.Config()
	c.Patience = patience
	s := session.New(r.Estate, c)
	if bundle, closed := r.Bundle(); closed == nil {
		s.Use(bundle)
	}
	return operation.Env{Session: s, User: r.User}
}
