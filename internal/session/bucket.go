package session

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"

	"bastide/internal/estate/checkout"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/bugs"
	"bastide/internal/outcome/mask"
	"bastide/internal/outcome/transfer"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
	"bastide/internal/team"
	"bastide/internal/vault"
)

func (s *Session) lockRequest() store.Request {
	return store.Request{Command: s.config.Command, Version: s.config.UserAgent, InCluster: s.Pod() != nil}
}

// OrBusy returns err or, if another run holds the lock, an error that says so: what that run is
// changing can look broken or unreadable for a moment.
func (s *Session) OrBusy(ctx context.Context, err error) error {
	if code := outcome.CodeOf(err); err == nil || code != outcome.Refused && code != outcome.Unknown {
		return err
	}
	if kept, _ := s.Store(); kept != nil && !s.config.SharedLock.inUse() {
		if busy := kept.Busy(ctx); busy != nil {
			return busy
		}
	}
	return err
}

// Lock is the estate's lock, held by this command.
type Lock struct {
	session *Session
	held    *store.Held
	Journal *store.Journal
	shared  *SharedLock // nil if the session has it alone
	unswept atomic.Bool // see checkSwept
}

// Lock takes the estate's lock. The context that it returns ends if the lock is lost. Read the
// estate again afterwards: another run may just have ended.
func (s *Session) Lock(ctx context.Context) (_ context.Context, h *Lock, err error) {
	if _, err := s.CallerAddress(ctx); err != nil { // before anything changes
		return ctx, nil, err
	}

	defer activity.Begin(ctx, "taking the estate's lock")()
	if shared := s.config.SharedLock; shared != nil {
		ctx, h, err = shared.join(ctx, s)
	} else {
		ctx, h, err = s.acquire(ctx, ctx)
	}
	if err == nil {
		s.lock.Store(h)
		s.admitAgain(ctx)
	}
	return ctx, h, err
}

// acquire takes the lock in the bucket, and returns a context that ends with life or when the lock is lost.
func (s *Session) acquire(ctx, life context.Context) (context.Context, *Lock, error) {
	kept, err := s.Store()
	if err != nil {
		return ctx, nil, err
	}
	first := store.Entry{Person: s.Person(), Line: s.Masked(s.config.Line)} // it may ask for a key, so not under the lock
	first.Origin = checkout.OriginOf(s.Getenv, s.Estate.Dir)
	held, err := kept.AcquireAfterPod(ctx, s.lockRequest())
	if err != nil {
		return ctx, nil, err
	}
	if _, err := s.CheckPod(ctx); err != nil { // an up may have ended since the round began
		held.Release(ctx)
		return ctx, nil, err
	}
	return held.Keep(life), &Lock{session: s, held: held, Journal: kept.Journal(ctx, held, first)}, nil
}

// Release writes the command's result into the journal and releases the lock. It does nothing if
// destroy has deleted the bucket with both.
func (h *Lock) Release(ctx context.Context, result error) {
	switch {
	case !h.session.lock.CompareAndSwap(h, nil):
	case h.shared != nil:
		h.shared.leave(ctx, h, result)
	default:
		h.end(ctx, result)
	}
}

func (h *Lock) end(ctx context.Context, result error) {
	h.Journal.Close(ctx, h.session.masked(result), outcome.CodeOf(result) == outcome.Interrupted)
	h.held.Release(ctx)
}

// Retire releases the lock and deletes the estate's bucket. If the bucket holds more than locks and
// journals, it stays unless all is true.
func (h *Lock) Retire(ctx context.Context, all bool) (stays bool, err error) {
	h.Journal.Close(ctx, nil, false)
	stays, err = h.session.store.Retire(ctx, h.held, all)
	h.held.Release(ctx)
	h.session.lock.Store(nil)
	return stays, err
}

// Note writes a step's event into the journal.
func (h *Lock) Note(e run.Event) {
	entry := store.Entry{At: e.At, Step: e.Step.ID, Op: string(e.Op), Phase: string(e.Phase),
		TookMS: e.Took.Milliseconds()}
	if err := h.session.masked(e.Err); err != nil {
		entry.Error = err.Error()
	}
	h.Journal.Add(entry)
}

func (s *Session) masked(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(s.Masked(err.Error()))
}

// Masked is a text for the journal: without the secrets that the run knows.
func (s *Session) Masked(text string) string {
	var known mask.Secrets
	known.Add(s.Values.Known()...)
	if s.config.Redact != nil {
		text = s.config.Redact(text)
	} else if bundle := s.bundle.Load(); bundle != nil {
		for _, secret := range bundle.Secrets() {
			text = strings.ReplaceAll(text, secret.Reveal(), vault.Mask)
		}
	}
	return known.From(text)
}

// CheckLock fails if this run does not hold the lock.
func (s *Session) CheckLock(ctx context.Context) error {
	h := s.lock.Load()
	if h == nil {
		return outcome.Fail("nothing was changed", "the estate's lock is not held", bugs.Report())
	}
	return h.held.Check(ctx)
}

// BeforeChange runs before each call that changes something at Scaleway.
func (s *Session) BeforeChange(ctx context.Context) error {
	err := s.CheckLock(ctx)
	if err == nil {
		s.wrote.Store(true)
	}
	return err
}

// Held is the lock while this run holds it, and otherwise nil.
func (s *Session) Held() *Lock { return s.lock.Load() }

// Under lets this session work under the lock that another one of the same estate took.
func (s *Session) Under(h *Lock) { s.lock.Store(h) }

// MarkChanged notes a change that no step and no call to Scaleway shows.
func (s *Session) MarkChanged() { s.wrote.Store(true) }

// Wrote reports whether anything was changed, at Scaleway or on a node. From then on an error is a
// failure and not a refusal.
func (s *Session) Wrote() bool { return s.wrote.Load() }

// Locked checks before each step that this run still holds the lock.
func (s *Session) Locked(e run.Executor) run.Executor {
	return run.Func(func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		if err := s.CheckLock(ctx); err != nil {
			return plan.Observed{}, err
		}
		if err := s.checkSwept(ctx, a); err != nil {
			return plan.Observed{}, err
		}
		tell := func(text string) { s.Say(a.Step.ID, text) }
		ctx = transfer.Telling(api.Telling(ctx, tell), tell)
		o, err := e.Apply(ctx, a, known)
		if err == nil && a.Step.Kind.Cluster() || a.Step.Kind == blueprint.KindRemovedNode ||
			a.Step.Kind == blueprint.KindAddOn {
			s.wrote.Store(true)
		}
		return o, err
	})
}

// Each carries out a plan with the same function for all its steps.
func (s *Session) Each(
	ctx context.Context, p plan.Plan, report func(run.Event), do func(context.Context, plan.Action) error,
) error {
	e := s.Locked(run.Func(func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		return plan.Observed{Step: a.Step.ID}, do(ctx, a)
	}))
	return run.New(p, plan.Live{}).Run(ctx, func(blueprint.Kind) run.Executor { return e }, report)
}

// Store is the estate's bucket. It makes no call.
func (s *Session) Store() (_ *store.Store, err error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.store == nil {
		s.store, err = s.bucket(s.API())
	}
	return s.store, err
}

func (s *Session) bucket(o api.Options) (*store.Store, error) {
	objects, _, err := objects.New(o)
	if err != nil {
		return nil, err
	}
	return store.New(store.Options{Objects: objects, Bucket: s.Estate.BucketName(), Estate: s.Estate.Name,
		Seal:   s.Vault().SealJournalForTeam,
		Notice: o.Notice, Created: team.RecordSafeguards}), nil
}

// Replica has the copies of the secrets bundle outside the estate's region. It makes no call.
func (s *Session) Replica() (*store.Shelf, error) {
	o := s.API()
	o.Decorators = append(o.Decorators, api.Guard(s.BeforeChange))
	storage, err := objects.NewReplica(o)
	if err != nil {
		return nil, err
	}
	return store.Replica(storage, s.Estate.Store.Replica.Bucket, s.Estate.BucketName(),
		objects.ReplicaAddress(s.Estate, s.config.LookupEnv)), nil
}

// ReplicaStore is the second store, for copies of snapshots.
func (s *Session) ReplicaStore() (*store.Store, error) {
	objects, err := objects.NewReplica(s.API())
	if err != nil {
		return nil, err
	}
	return store.New(store.Options{Objects: objects, Bucket: s.Estate.Store.Replica.Bucket, Estate: s.Estate.Name,
		Prefix: s.Estate.BucketName() + "/", Notice: s.config.Notice}), nil
}
