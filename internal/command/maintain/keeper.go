package maintain

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
)

// Keeper does the rounds of one run. It opens the environment for each, so it always has the newest file and secrets.
type Keeper struct {
	Options
	Config session.Config
	User   operation.User
	Every  time.Duration       // 0 for a single round
	Mask   func(string) string // takes secrets out of the texts of alerts

	Autoscaler Autoscaler // optional; Close stops it
	scaling    *scaling   // nil if it does not run
	said       *sync.Map  // the notices of the last round

	last   *estate.Estate  // the last file that loaded
	opened *session.Config // of its session; nil before that
	role   alert.Role      // of the last round with a file
	failed []string        // the subjects of the last round's failed readings
	announcer
}

// Round does one round, and announces its result.
func (k *Keeper) Round(ctx context.Context) round.Result {
	c := k.Config
	c.Writes, c.Quiet = !k.DryRun, k.last != nil
	c.Notice = k.withoutRepeats(c.Notice)
	var result round.Result
	defer k.early.Wait()
	s, err := session.Open(c)
	if err != nil {
		result = k.broken(err)
	} else if err := ownership.Check(ctx, s, ownership.Changes); err != nil {
		_ = s.Close()
		s = nil
		result = k.foreign(err)
	} else {
		defer func() { _ = s.Close() }()
		k.last = s.Estate
		k.opened = new(s.Config())
		result = Round(ctx, operation.Env{Session: s, User: k.User}, k.options(ctx, s))
		k.stopLongTask(&result)
		k.markRecent(&result)
		k.role = result.Origins.Role
		k.keepAutoscaler(ctx, s, &result)
	}
	if k.last != nil && !k.DryRun && !errors.Is(ctx.Err(), context.Canceled) {
		k.announce(ctx, s, k.last, &result)
	}
	if c.InCluster && !k.DryRun && ctx.Err() == nil {
		k.noteRound(ctx, result)
	}
	result.Survey = nil // its session ends here
	return result
}

// stopLongTask keeps a pod that skips its round from going on in the background.
func (k *Keeper) stopLongTask(result *round.Result) {
	if k.runner == nil || !result.Skipped {
		return
	}
	if what := k.runner.Stop(); what != "" {
		result.Work = append(result.Work, round.Work{What: "stopped for now: " + what, State: round.Noted})
	}
}

// withoutRepeats leaves out the notices that the round before had too.
func (k *Keeper) withoutRepeats(notice func(string)) func(string) {
	now := new(sync.Map)
	before := cmp.Or(k.said, new(sync.Map))
	k.said = now
	return func(text string) {
		now.Store(text, true)
		if _, said := before.Load(text); !said {
			notice(text)
		}
	}
}

// broken is the result of a round whose file cannot be used.
func (k *Keeper) broken(err error) round.Result {
	name := ""
	if k.last != nil {
		name = k.last.Name
	}
	p := problemOf(problem.FileBroken, "the file", "nothing was checked", err)
	p.Advice = advice.Sayf("correct the file; `%s` shows each mistake", advice.Bastide("validate", advice.Env))
	if k.Config.InCluster {
		p.Advice = incluster.Update.Advice()
	}
	return round.Result{Estate: name, At: time.Now(), Problems: []problem.Problem{p},
		Status: status.Unread(name, err).Status, Err: err,
		Origins: round.Origins{Role: k.role}}
}

// foreign is the result of a round whose environment has other secrets than the estate.
func (k *Keeper) foreign(err error) round.Result {
	result := k.broken(err)
	result.Problems = []problem.Problem{problemOf(problem.FileBroken, "the file", "nothing was checked", err)}
	return result
}
