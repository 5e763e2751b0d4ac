package store

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/objects"
)

// Lock is the content of the lock: it holds no secret and is not encrypted, so
// that a person who has to decide about it can read it.
type Lock struct {
	ID       string    `json:"id"`
	Command  string    `json:"command"` // such as "bastide up envs/staging"
	Holder   Holder    `json:"holder"`
	Version  string    `json:"version"`  // of bastide
	Acquired time.Time `json:"acquired"` // by the holder's clock
	Expires  time.Time `json:"expires"`  // by the holder's clock, for people to read
	// Life and the object's age by the store's own clock decide whether it has
	// expired, so that no difference between two clocks does.
	Life    string `json:"life"`
	Renewed int    `json:"renewed"` // how often; it makes every state another ETag

	Changing  Changing `json:"changing,omitzero"`
	InCluster bool     `json:"inCluster,omitempty"` // the holder is the pod of maintain
}

// Request is who wants the lock.
type Request struct {
	Command string // for people, such as "bastide up envs/staging"
	Version string // of bastide

	InCluster bool // see Lock
}

// State is a lock as it is found.
type State struct {
	Lock
	Age     time.Duration // since it was taken or renewed, by the store's clock
	Expired bool          // it is not renewed any more
	Ended   bool          // the holder ran on this machine and has certainly ended

	object object
}

// grace is added to a lock's life before it counts as expired: the store tells
// times in whole seconds.
const grace = 5 * time.Second

// Current reads the lock; nil if it is free. It writes nothing.
func (s *Store) Current(ctx context.Context) (*State, error) {
	there, err := s.Exists(ctx)
	if err != nil || !there {
		return nil, err
	}
	return s.current(ctx)
}

func (s *Store) current(ctx context.Context) (*State, error) {
	o, err := s.get(ctx, s.lockKey)
	if objects.Is(err, "NoSuchKey") {
		return nil, nil
	}
	if err != nil {
		return nil, s.objects.CannotTell(fmt.Sprintf("could not read the lock in the bucket %s", s.Name), err)
	}
	st := &State{Age: o.age, object: o}
	if err := json.Unmarshal(o.body, &st.Lock); err != nil || st.ID == "" {
		// A later version wrote it. It is held all the same, and its ETag names it.
		st.Lock = Lock{ID: o.etag, Command: "an unknown command"}
		return st, nil
	}
	if life, err := time.ParseDuration(st.Life); err == nil && life > 0 {
		st.Expired = st.Age > life+grace
	}
	st.Ended = st.Holder.gone()
	return st, nil
}

// Acquire takes the lock, making the bucket first where there is none. While
// another run holds it, it is refused with that run's name. A lock is taken over
// only when it has expired, or when its holder ran on this machine and has
// certainly ended, and only by a write on condition that no other run was faster.
func (s *Store) Acquire(ctx context.Context, r Request) (*Held, error) {
	if err := s.ready(ctx); err != nil {
		return nil, err
	}
	var id [8]byte
	_, _ = rand.Read(id[:]) // never fails
	mine := Lock{ID: hex.EncodeToString(id[:]), Command: r.Command, Holder: self(), Version: r.Version, Acquired: time.Now().UTC(),
		Life: s.o.Terms.Life.String(), InCluster: r.InCluster}
	when, over := condition(fresh), (*State)(nil)
	// Each round that does not end here met a lock that came or went since it
	// was looked at.
	for range 10 {
		from := time.Now()
		o, err := s.write(ctx, mine, when)
		if err == nil {
			if over != nil { // or it would be the lock again without this one
				_ = s.erase(ctx, s.lockKey, over.object.version)
			}
			return s.hold(mine, o, from, over), nil
		}
		if objects.Is(err, "NoSuchBucket") { // a destroy has just ended
			if err := s.ready(ctx); err != nil {
				return nil, err
			}
			when, over = fresh, nil
			continue
		}
		if !objects.Is(err, "PreconditionFailed", "NoSuchKey") {
			return nil, s.objects.CannotTell(fmt.Sprintf("%s was not locked", s.o.Estate), err)
		}
		there, err := s.current(ctx)
		switch {
		case err != nil:
			return nil, err
		case there == nil:
			when, over = fresh, nil
		case there.ID == mine.ID: // the answer was lost, the write was not
			return s.hold(mine, there.object, from, over), nil
		case there.Expired || there.Ended:
			when, over = unchanged(there.object.etag), there
		default:
			return nil, s.taken(there)
		}
	}
	return nil, outcome.Refuse(s.o.Estate+" was not locked", "other runs keep taking the lock first",
		"check who else works on it, then run the command again").Because(ErrBusy)
}

// ErrBusy is the cause of an error that says that another run holds the lock.
var ErrBusy = errors.New("another run holds the lock")

// Busy is the refusal that Acquire would give now, because another run holds the
// lock; nil when there is none, or that cannot be told. The pod of maintain does not count: commands wait for it.
func (s *Store) Busy(ctx context.Context) error {
	there, err := s.Current(ctx)
	if err != nil || there == nil || there.Expired || there.Ended || there.InCluster {
		return nil
	}
	return s.taken(there)
}

// ready makes the bucket and proves the store. A bucket that was made for a store
// that turns out not to do is taken away again.
func (s *Store) ready(ctx context.Context) error {
	have, err := s.look(ctx)
	if err == nil {
		err = ensure(ctx, s, have)
	}
	if err != nil {
		return err
	}
	if err = s.prove(ctx); err != nil && have != whole {
		if undone := s.Remove(ctx); undone != nil {
			s.o.Notice(undone.Error())
		}
	}
	return err
}

// write puts the lock's state down.
func (s *Store) write(ctx context.Context, l Lock, when condition) (object, error) {
	l.Expires = time.Now().Add(s.o.Terms.Life).UTC()
	text, err := json.MarshalIndent(l, "", "  ")
	if err != nil {
		return object{}, err
	}
	return s.put(ctx, s.lockKey, append(text, '\n'), "application/json", when)
}

func (s *Store) taken(there *State) error {
	if s.lockKey == copyLockKey {
		return outcome.Refuse("another run is copying a restore point of "+s.o.Estate, there.String(),
			"wait for it to end").Because(ErrBusy)
	}
	busy := ErrBusy
	if there.InCluster {
		busy = errPodBusy
	}
	return outcome.Refuse(s.o.Estate+" is locked", there.String(),
		advice.Sayf("wait for it to end; if you are sure that it is dead, remove the lock with `%s`",
			UnlockCommand(there.ID))).Because(busy)
}

// String says who holds a lock, and for how long.
func (s *State) String() string {
	if s.Holder.PID == 0 {
		return fmt.Sprintf("the lock %s is from a version of bastide that this one cannot read, written %s ago", s.ID, s.Age.Round(time.Second))
	}
	text := fmt.Sprintf("%s of %s on %s (process %d) holds the lock %s since %s and renewed it %s ago",
		s.Command, s.Holder.User, s.Holder.Host, s.Holder.PID, s.ID, s.Acquired.Format(time.RFC3339), s.Age.Round(time.Second))
	switch {
	case s.Ended:
		text += "; that process has ended"
	case s.Expired:
		text += "; it has expired"
	default:
		text += fmt.Sprintf("; it expires if it is not renewed for %s", s.Life)
	}
	return text
}

// UnlockCommand is the command that removes the lock with an ID.
func UnlockCommand(id string) advice.Command { return advice.Bastide("unlock", advice.Env, id) }

// Unlock removes the lock with this id and no other. It says
// whose it was; nil if there is none.
func (s *Store) Unlock(ctx context.Context, id string) (*State, error) {
	there, err := s.Current(ctx)
	if err != nil || there == nil {
		return nil, err
	}
	was := there
	// A holder that lives may renew it in between, which makes another version.
	for range 5 {
		if there == nil || there.ID != id && was.ID == id {
			return was, nil
		}
		if there.ID != id {
			return there, outcome.Refuse(s.o.Estate+" was not unlocked", fmt.Sprintf("%s is not the id of its lock; %s", id, there),
				advice.Sayf("if you are sure that it is dead: %s", UnlockCommand(there.ID)))
		}
		if err := s.eraseLock(ctx, id, there.object.version); err != nil {
			return was, err
		}
		if there, err = s.current(ctx); err != nil {
			return was, err
		}
	}
	return was, outcome.Fail(s.o.Estate+" was not unlocked", "its holder still renews it: "+was.String(), "stop it first")
}
