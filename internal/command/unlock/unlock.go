// Package unlock shows who holds the lock of an estate, or removes it.
package unlock

import (
	"context"
	"fmt"

	"bastide/internal/session"
	"bastide/internal/store"
)

// Document is the JSON output of unlock.
type Document struct {
	Locked bool `json:"locked"`
	// Lock is the current lock or, if Locked is false, the removed one.
	Lock        *store.Lock `json:"lock,omitempty"`
	RenewedAgo  float64     `json:"renewedAgoSeconds,omitempty"` // by the store's clock
	Expired     bool        `json:"expired,omitempty"`
	HolderEnded bool        `json:"holderEnded,omitempty"` // certain, because it ran on this machine
}

func document(s *store.State, locked bool) Document {
	if s == nil {
		return Document{}
	}
	return Document{Locked: locked, Lock: &s.Lock, RenewedAgo: s.Age.Seconds(), Expired: s.Expired, HolderEnded: s.Ended}
}

// Run removes the lock with an ID or, without one, shows who holds it.
func Run(ctx context.Context, s *session.Session, id string) (text string, d Document, err error) {
	kept, err := s.Store()
	if err != nil {
		return "", d, err
	}
	var lock *store.State
	if id == "" {
		lock, err = kept.Current(ctx)
	} else {
		lock, err = kept.Unlock(ctx, id)
	}
	if err != nil {
		return "", d, err
	}
	text = s.Estate.Name + " is not locked"
	switch {
	case lock == nil:
	case id == "":
		text = fmt.Sprintf("%s\nif you are sure that this run is dead, remove the lock with `%s`",
			lock, store.UnlockCommand(lock.ID))
	default:
		text = fmt.Sprintf("%s is unlocked: the lock belonged to %s, of %s on %s",
			s.Estate.Name, lock.Command, lock.Holder.User, lock.Holder.Host)
	}
	return text, document(lock, id == ""), nil
}
