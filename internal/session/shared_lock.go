package session

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/store"
)

// SharedLock lets the sessions of one process hold the estate's lock together, so that a round can reboot a node during
// a long dump. The first one takes the lock and begins the journal, and the last one ends both.
type SharedLock struct {
	id atomic.Pointer[string] // the ID of the lock that was taken last

	mu       sync.Mutex
	lock     *Lock
	alive    context.Context // ends when the lock is lost
	users    map[*Lock]store.Changing
	failures []error // the errors of the users that have released the lock
}

// Owns reports whether a lock in the bucket is this one. The SharedLock may be nil.
func (l *SharedLock) Owns(found *store.State) bool {
	return l != nil && l.id.Load() != nil && *l.id.Load() == found.ID
}

func (l *SharedLock) inUse() bool {
	if l == nil {
		return false
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.users) > 0
}

// join adds a session to the users of the lock. The first user takes the lock.
func (l *SharedLock) join(ctx context.Context, s *Session) (context.Context, *Lock, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if len(l.users) == 0 {
		alive, lock, err := s.acquire(ctx, context.WithoutCancel(ctx))
		if err != nil {
			return ctx, nil, err
		}

		l.alive = alive
		l.lock = lock
		l.users = map[*Lock]store.Changing{}
		l.failures = nil
		l.id.Store(&lock.held.ID)
	}

	alive := l.alive
	if alive.Err() != nil { // its users are still ending
		return ctx, nil, store.ErrBusy
	}

	ctx, cancel := context.WithCancelCause(ctx)
	context.AfterFunc(alive, func() { cancel(context.Cause(alive)) })

	h := &Lock{session: s, held: l.lock.held, Journal: l.lock.Journal, shared: l}
	l.users[h] = store.Changing{}
	return ctx, h, nil
}

// leave removes a user of the lock. The last user releases it, with the errors of all users.
func (l *SharedLock) leave(ctx context.Context, h *Lock, result error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	delete(l.users, h)
	l.failures = append(l.failures, result)
	l.publish()
	if len(l.users) == 0 {
		h.end(ctx, errors.Join(l.failures...))
		l.lock = nil
	}
}

func (l *SharedLock) setChanging(h *Lock, c store.Changing) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if _, holds := l.users[h]; holds {
		l.users[h] = c
		l.publish()
	}
}

// publish gives the next renewal the changes of all users.
func (l *SharedLock) publish() {
	all := store.Changing{Nodes: map[string]time.Time{}}
	for _, c := range l.users {
		maps.Copy(all.Nodes, c.Nodes)
		all.Kubernetes = cmp.Or(all.Kubernetes, c.Kubernetes)
		all.Steps = append(all.Steps, c.Steps...)
	}

	l.lock.held.SetChanging(all)
}
