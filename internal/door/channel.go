package door

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
)

var errAllFull = errors.New("no connection has room for a channel")

// awaitChannel opens a channel. If all connections are full, it waits for room until ctx ends.
func (d *Door) awaitChannel(ctx context.Context, target netip.AddrPort) (net.Conn, error) {
	conn, err := d.openChannel(ctx, target)
	for errors.Is(err, errAllFull) {
		select {
		case <-time.After(firstBackoff):
			conn, err = d.openChannel(ctx, target)
		case <-ctx.Done():
			err = context.Cause(ctx)
		}

		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return nil, noChannel(target)
		}
	}
	return conn, err
}

// openChannel tries one connection after the other, for as long as they seem full.
func (d *Door) openChannel(ctx context.Context, target netip.AddrPort) (net.Conn, error) {
	var full []*link
	for {
		l, err := d.link(ctx, false, full...)
		if err != nil && len(full) > 0 && !permanent(err) { // it may also limit connections
			return nil, errAllFull
		}
		if err != nil {
			return nil, bastionFailure(target, err)
		}

		conn, err := l.dial(ctx, target)
		switch {
		case err == nil:
			return conn, nil
		case errors.Is(err, errLost) && ctx.Err() == nil: // the next connection may live
		case !seemsFull(l, err):
			return nil, channelFailure(ctx, target, err)
		default:
			full = append(full, l)
		}
	}
}

// seemsFull reports whether another connection might get the channel. On a connection without other channels,
// Prohibited is about the address.
func seemsFull(l *link, err error) bool {
	var r *rejection
	if !errors.As(err, &r) {
		return false
	}
	return r.Reason == ssh.ResourceShortage || (r.Reason == ssh.Prohibited && l.open.Load() > 0)
}

// noChannel blames the bastion, so that nobody takes the node for dead.
func noChannel(target netip.AddrPort) error {
	err := outcome.CannotTell("the bastion opens no more channels",
		"it rejected the request on each SSH connection", "run the command again")
	return &DialError{Address: target, Failure: NoBastion, Err: err}
}
