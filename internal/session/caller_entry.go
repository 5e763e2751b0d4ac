package session

import (
	"context"
	"net/netip"

	"bastide/internal/door"
	"bastide/internal/scaleway"
)

// callerEntry is the entry that admits a command's own address. A nil one does nothing.
type callerEntry struct {
	address netip.Addr
	callers scaleway.Callers
	users   *door.Shared // the commands on this machine that have the same address
}

// newCallerEntry returns nil if the command has no address of its own.
func (s *Session) newCallerEntry(cloud *scaleway.Cloud) (*callerEntry, error) {
	address := s.knownAddress()
	if !address.IsValid() {
		return nil, nil
	}

	users, err := door.Share(s.wayName() + "-" + address.String())
	if err != nil {
		return nil, err
	}
	return &callerEntry{address: address, callers: scaleway.NewCallers(cloud), users: users}, nil
}

// add adds the entry if it is missing, and reports whether it was.
func (e *callerEntry) add(ctx context.Context) (bool, error) {
	if e == nil {
		return false, nil
	}
	return e.callers.Admit(ctx, e.address)
}

// withdraw deletes the entry, unless another command on this machine needs it.
func (e *callerEntry) withdraw(ctx context.Context) error {
	if e == nil {
		return nil
	}
	defer e.users.Close()

	if !e.users.Last() {
		return nil
	}
	_, err := e.callers.Remove(ctx, func(a netip.Addr) bool { return a == e.address })
	return err
}
