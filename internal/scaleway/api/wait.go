package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"

	"golang.org/x/sync/errgroup"
)

// Pace is how often things that take time are looked at: soon at first, then in
// proportion to how long they have taken already, so that waiting adds little
// To a short wait and few calls to a long one.
type Pace struct {
	First time.Duration // default 80 ms
	Share float64       // of the time already waited; default 0.1
	Max   time.Duration // default 5 s
	// Settle is how long a reading may lag behind a change. Before something is
	// made again after an answer was lost, it is looked for that long; default 5 s.
	Settle time.Duration
	// Tell is how long a wait is silent before it says what it waits for; default 2 s.
	Tell time.Duration
}

func (p Pace) orDefaults() Pace {
	p.First = cmp.Or(p.First, 80*time.Millisecond)
	p.Share = cmp.Or(p.Share, 0.1)
	p.Max = cmp.Or(p.Max, 5*time.Second)
	p.Settle = cmp.Or(p.Settle, 5*time.Second)
	p.Tell = cmp.Or(p.Tell, 2*time.Second)
	return p
}

type teller struct{}

// Telling has the waits under a context say what they wait for, to the caller that carries
// out the step that they are part of.
func Telling(ctx context.Context, say func(text string)) context.Context {
	return context.WithValue(ctx, teller{}, say)
}

// tell says what is waited for, once the wait is long enough to be wondered at.
func (w Wait) tell(ctx context.Context, p Pace, waited time.Duration, seen string) {
	if say, ok := ctx.Value(teller{}).(func(string)); ok && waited >= p.Tell {
		say(fmt.Sprintf("waiting for %s to %s, at most %s: %s", w.What, w.To, w.Limit, seen))
	}
}

func (p Pace) Next(waited time.Duration) time.Duration {
	return min(p.Max, max(p.First, time.Duration(float64(waited)*p.Share)))
}

// ForVisible is how long something new may take until it can be read.
const ForVisible = time.Minute

// Verdict is what one look at a thing says.
type Verdict struct {
	Done   bool
	Status string // the provider's word
	Failed string // why it can never be done; ends the wait
}

// Wait describes a wait: for what, to be what, for how long at most.
type Wait struct {
	What  string // "the gateway staging-gateway"
	To    string // "run", "be gone": the rest of the sentence "did not ..."
	Limit time.Duration
	Gone  bool // not found is the goal
	Fresh bool // it was just made: not found may mean "not visible yet", otherwise it means gone
}

// Until looks at a thing until it is as wanted. Only the wanted state ends the
// wait: right after a change the old state, or nothing at all, may still be
// shown. A look that fails temporarily is repeated; the limit ends everything.
func Until[T any](ctx context.Context, c *Caller, w Wait, look func(context.Context) (T, error), judge func(T) Verdict) (T, error) {
	defer activity.Begin(ctx, "waiting for "+w.What+" to "+w.To)()
	begun := time.Now()
	seen, leaving := "it never appeared", !w.Fresh
	for {
		v, err := look(ctx)
		waited := time.Since(begun)
		switch {
		case err == nil:
			j := judge(v)
			if j.Failed != "" {
				return v, outcome.Fail(fmt.Sprintf("%s did not %s", w.What, w.To), j.Failed,
					"look at it in the Scaleway console; then run the command again")
			}
			if j.Done && !w.Gone {
				return v, nil
			}
			seen, leaving = fmt.Sprintf("it is %s", j.Status), !w.Fresh || Leaving(j.Status)
		case ctx.Err() != nil:
			return v, w.cut(ctx, seen)
		case NotFound(err) && w.Gone:
			return v, nil
		case NotFound(err) && !leaving && waited < ForVisible:
			seen = "it does not exist"
		case NotFound(err):
			return v, outcome.Fail(fmt.Sprintf("%s did not %s", w.What, w.To), "it does not exist any more",
				"run the command again; it continues where this one stopped").Because(err)
		case !Passing(err):
			return v, c.Failed(fmt.Sprintf("%s did not %s", w.What, w.To), err)
		default:
			seen = err.Error()
		}
		if waited > w.Limit {
			return v, outcome.Fail(fmt.Sprintf("%s did not %s within %s", w.What, w.To, w.Limit), seen,
				"run the command again to continue waiting, or look at it in the Scaleway console")
		}
		w.tell(ctx, c.Pace, waited, seen)
		if Sleep(ctx, c.Pace.Next(waited)) != nil {
			return v, w.cut(ctx, seen)
		}
	}
}

// cut ends a wait with its context. A command's own time limit is a failure that
// says how far things were; an interruption is just that.
func (w Wait) cut(ctx context.Context, seen string) error {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ctx.Err()
	}
	return outcome.Fail(fmt.Sprintf("%s did not %s in time", w.What, w.To), seen,
		"run the command again to continue waiting").Because(ctx.Err())
}

// Leaving recognises the words for something that is on its way out.
func Leaving(status string) bool {
	switch status {
	case "deleting", "to_delete", "detaching", "deleted":
		return true
	}
	return false
}

// Steady makes a change, again and again while the thing is busy with another.
// Both the look and the change may meet a gateway or a load balancer that
// another change has just made busy.
func (c *Caller) Steady(ctx context.Context, limit time.Duration, change func(context.Context) error) error {
	begun := time.Now()
	for {
		err := change(ctx)
		waited := time.Since(begun)
		if err == nil || !Busy(err) || waited > limit {
			return err
		}
		if ended := Sleep(ctx, c.Pace.Next(waited)); ended != nil {
			return OrLast(ended, err)
		}
	}
}

// OrLast is the error of a wait that its context ended: an interruption is just
// that, a time limit leaves what was waited for.
func OrLast(ended, last error) error {
	if last == nil || errors.Is(ended, context.Canceled) {
		return ended
	}
	return last
}

// atOnce is how many calls one reading makes at the same time: more than there
// are kinds of things, so that no listing waits for another one of them.
const atOnce = 32

// Together calls f for 0 to n-1 at the same time, at most atOnce, and returns the
// first error after all have ended. An error cancels the others.
func Together(ctx context.Context, n int, f func(context.Context, int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(atOnce)
	for i := range n {
		g.Go(func() error { return f(ctx, i) })
	}
	return g.Wait()
}

// All calls functions at the same time, as Together does.
func All(ctx context.Context, fs ...func(context.Context) error) error {
	return Together(ctx, len(fs), func(ctx context.Context, i int) error { return fs[i](ctx) })
}

// Each reads something of each thing, at the same time. The answers have the things'
// order.
func Each[T, R any](ctx context.Context, things []T, read func(context.Context, T) (R, error)) ([]R, error) {
	answers := make([]R, len(things))
	err := Together(ctx, len(things), func(ctx context.Context, i int) (err error) {
		answers[i], err = read(ctx, things[i])
		return err
	})
	return answers, err
}
