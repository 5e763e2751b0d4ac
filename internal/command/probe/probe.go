// Package probe asks a real account what only a real account can answer.
//
// A probe is a small estate of its own, with its own name, tags, bucket and lock. So no command takes its
// resources for those of the file's estate, its teardown finds only its own, and two probes exclude each other.
// It creates and deletes them with the layers that up and destroy use.
package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// ProgressFunc reports steps to the user. The second function ends the report.
type ProgressFunc func(title string, steps int) (func(run.Event), func())

// Options says what to ask, and how to reach the user.
type Options struct {
	Paid []Set
	// Consent gets the paid sets and the longest time that they run, before anything is created.
	Consent  func(context.Context, []Offer, time.Duration) error
	Progress ProgressFunc
	Note     func(experiment, text string) // gets what an experiment waits for
	Redact   func(secrets ...string)       // gets the secrets that no output may have
	Limits   Limits
}

// Limits are the times of the experiments. Zero fields take their defaults.
type Limits struct {
	Life   time.Duration // of all experiments
	Boot   time.Duration // until Talos answers
	Metal  time.Duration // the same on Elastic Metal
	Reboot time.Duration // until a configured node works again
	Rights time.Duration // until the rights of a new key work in object storage
	Login  time.Duration // until a new user or right works in a database
	Health time.Duration // until a health check passes
	Shut   time.Duration // until silence counts as proof that a firewall keeps the bastion out
	Late   time.Duration // how long a second lease, a firewall or a fault of a disk is waited for
	Pause  time.Duration // between two tries
}

// DefaultLate is a variable so that a test program which plays bastide can shorten the wait.
var DefaultLate = 20 * time.Second

func (l Limits) orDefaults(sets []Set) Limits {
	return Limits{Life: cmp.Or(l.Life, maxDuration(sets)), Boot: cmp.Or(l.Boot, 10*time.Minute),
		Metal:  cmp.Or(l.Metal, 25*time.Minute),
		Reboot: cmp.Or(l.Reboot, 10*time.Minute), Rights: cmp.Or(l.Rights, 5*time.Minute),
		Health: cmp.Or(l.Health, 2*time.Minute), Shut: cmp.Or(l.Shut, time.Minute),
		Late: cmp.Or(l.Late, DefaultLate), Pause: cmp.Or(l.Pause, 2*time.Second), Login: cmp.Or(l.Login, time.Minute)}
}

// Run deletes what an earlier probe left, runs the experiments, and deletes what they created. The report is
// nil if no experiment began. It is valid with an error too.
func Run(ctx context.Context, s *session.Session, o Options) (*Report, error) {
	o.Limits = o.Limits.orDefaults(o.Paid)
	file, err := withTypes(ctx, s)
	if err != nil {
		return nil, err
	}
	if file, err = withCaller(ctx, s, file); err != nil {
		return nil, err
	}
	l, err := newLab(ctx, s, file, o, nil)
	if err != nil {
		return nil, err
	}
	k, err := newCleaner(ctx, s, o.Paid, o.Progress)
	if err != nil {
		return nil, err
	}
	// A key that cannot list everything could not prove that it is gone.
	before, err := k.Cloud.WholeInventory(ctx)
	if err != nil {
		return nil, err
	}
	if err := l.checkQuotas(ctx, k.probeSession, before); err != nil {
		return nil, err
	}
	report, err := l.askConsent(ctx)
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(o.Limits.Life)
	tags := []string{scaleway.TagProbe + s.Estate.Name, blueprint.TagExpires + deadline.UTC().Format(time.RFC3339)}
	if l, err = newLab(ctx, s, file, o, tags); err != nil {
		return nil, err
	}
	held, err := k.takeLock(ctx)
	if err != nil {
		return nil, err
	}
	defer k.release(ctx)
	if k.found || len(before.Items) > 0 {
		if err := k.deleteResources(held, "delete what an earlier probe left", nil); err != nil {
			return nil, k.leftoverError(err)
		}
	}
	if err = k.writeTags(held, tags); err == nil {
		l.lock = k.lock
		report.Results = l.runExperiments(ctx, held, deadline)
	}
	left := k.finish(held, l.created())
	if err != nil {
		return nil, errors.Join(outcome.Begun(err), left)
	}
	report.Clean = left == nil
	return report, cmp.Or(left, context.Cause(ctx))
}

// withTypes is the user's estate, with what Scaleway says of types that the built-in table lacks. Their processor
// decides the image.
func withTypes(ctx context.Context, s *session.Session) (*estate.Estate, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	var learned scaleway.Inventory
	cloud.LearnTypes(ctx, &learned)
	return s.Estate.With(estate.Roster{Unlisted: learned.Unlisted}), nil
}

// askConsent prices the paid sets, and asks for consent to those that the user named.
func (l *lab) askConsent(ctx context.Context) (*Report, error) {
	r := &Report{Region: l.file.Scaleway.Region, Zone: l.file.Home(), Talos: l.file.Talos.Version,
		Network: l.file.Network.Mode, NotRun: []Offer{}}
	var chosen []Offer
	for _, set := range Paid {
		if slices.Contains(l.Paid, set) {
			chosen = append(chosen, l.offer(ctx, set, true))
		} else {
			r.NotRun = append(r.NotRun, l.offer(ctx, set, false))
		}
	}
	if len(chosen) > 0 {
		if err := l.Consent(ctx, chosen, l.Limits.Life); err != nil {
			return nil, err
		}
	}
	return r, ctx.Err()
}

// runExperiments runs the experiments until they end, the user interrupts, the lock is lost or the deadline comes.
func (l *lab) runExperiments(user, held context.Context, deadline time.Time) []Result {
	ctx, cancel := context.WithDeadlineCause(held, deadline, inconclusiveError("the probe reached its deadline"))
	defer cancel()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(user, func() { stop(inconclusiveError("the probe was stopped")) })()
	for _, b := range []*variant{l.private, l.public, l.arm} {
		b.Under(l.lock)
		defer func() { _ = b.Close() }()
	}
	chosen := slices.DeleteFunc(slices.Clone(Experiments), func(x Experiment) bool {
		return x.Set != Free && !slices.Contains(l.Paid, x.Set)
	})
	tell, end := l.Progress(fmt.Sprintf("run %d tests against Scaleway for %s", len(chosen), l.file.Name), len(chosen))
	defer end()
	results := make([]Result, len(chosen))
	l.running = chosen
	l.ended = map[string]chan struct{}{}
	for _, x := range chosen {
		l.ended[x.Name] = make(chan struct{})
	}
	var wg sync.WaitGroup
	for i, x := range chosen {
		step := blueprint.Step{ID: x.Name}
		begun := time.Now()
		tell(run.Event{Step: step, Phase: run.Started, At: begun})
		wg.Go(func() {
			defer close(l.ended[x.Name])
			a, err := x.run(context.WithValue(ctx, progressKey{}, func(text string) { l.Note(x.Name, text) }), l)
			if err != nil && ctx.Err() != nil && !errors.As(err, new(inconclusiveError)) {
				err = context.Cause(ctx)
			}
			results[i] = l.result(x, a, err)
			tell(results[i].event(begun))
		})
	}
	wg.Wait()
	return results
}
