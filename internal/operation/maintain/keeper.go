package maintain

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/operation/status"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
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
	} else {
		defer func() { _ = s.Close() }()
		k.last = s.Estate
		k.opened = new(s.Config())
		result = Round(ctx, operation.Env{Session: s, User: k.User}, k.options(ctx, s))
		k.role = result.Origins.Role
		k.keepAutoscaler(ctx, s, &result)
	}
	if k.last != nil && !k.DryRun && !errors.Is(ctx.Err(), context.Canceled) {
		k.announce(ctx, s, k.last, &result)
		noteRound(ctx, s, result)
	}
	result.Survey = nil // its session ends here
	return result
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
		p.Advice = advice.Sayf("the pod's bastide may be older than the file; run `%s` with a newer one", advice.Up())
	}
	return round.Result{Estate: name, At: time.Now(), Problems: []problem.Problem{p},
		Status: status.Unread(name, err).Status, Err: err,
		Origins: round.Origins{Role: k.role}}
}
