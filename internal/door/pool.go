package door

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// The channels of an SSH connection share its window and end with it. A second connection
// is opened when the first is busy. More are opened only if the bastion limits the channels of
// a connection, because a hardware key asks for a touch at each login.
const (
	usualLinks      = 2
	maxLinks        = 8
	channelsPerLink = 32
)

const (
	firstBackoff = 200 * time.Millisecond
	lastBackoff  = 5 * time.Second
)

// attempt is one try to connect. All callers share it.
type attempt struct {
	done chan struct{}
	link *link
	err  error
}

// link returns a live SSH connection, and opens one if necessary. A gateway that is being
// reconfigured closes its connections and refuses new ones for a while, so link tries
// again, with growing pauses, until ctx ends. It returns permanent failures at once: a
// wrong host key, or a refused key (unless patient). It skips the connections in full.
func (d *Door) link(ctx context.Context, patient bool, full ...*link) (*link, error) {
	backoff := firstBackoff
	for {
		l, a, err := d.pick(full)
		if l != nil || err != nil {
			return l, err
		}
		select {
		case <-a.done:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		if a.err == nil {
			return a.link, nil
		}
		isFinal := permanent(a.err) || d.cfg.Issued.mayBeShut()
		mayYetBeAccepted := patient && errors.Is(a.err, ErrNotAccepted)
		if isFinal && !mayYetBeAccepted {
			return nil, a.err
		}
		pause := time.NewTimer(backoff/2 + rand.N(backoff/2))
		select {
		case <-pause.C:
		case <-ctx.Done():
			pause.Stop()
			if d.ctx.Err() != nil {
				return nil, context.Cause(d.ctx)
			}
			return nil, a.err // says more than "deadline exceeded"
		}
		backoff = min(backoff*2, lastBackoff)
	}
}

// pick returns the connection with the fewest channels, or the attempt to wait for.
func (d *Door) pick(full []*link) (*link, *attempt, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil {
		return nil, nil, context.Cause(d.ctx) // under the lock: Close waits for nothing that starts later
	}
	d.links = slices.DeleteFunc(d.links, func(l *link) bool { return l.isDead() })
	var best *link
	for _, l := range d.links {
		if slices.Contains(full, l) {
			continue
		}
		if best == nil || l.open.Load() < best.open.Load() {
			best = l
		}
	}
	if best == nil && len(d.links) >= maxLinks {
		return nil, nil, errAllFull
	}

	busy := best != nil && best.open.Load() >= channelsPerLink && len(d.links) < usualLinks
	if (best == nil || busy) && d.connecting == nil {
		a := &attempt{done: make(chan struct{})}
		d.connecting = a
		d.wg.Go(func() { d.connect(a) })
	}
	if best != nil {
		return best, nil, nil // busy is better than waiting for the second one
	}
	return nil, d.connecting, nil
}

// connect makes one attempt. It uses the door's own context, because other callers may
// wait for it too.
func (d *Door) connect(a *attempt) {
	ctx, cancel := context.WithTimeout(d.ctx, d.cfg.DialTimeout)
	defer cancel()

	slow := time.AfterFunc(time.Second, d.cfg.Knock) // a filter is silent, and TCP tries again meanwhile
	a.link, a.err = connect(ctx, d.cfg, d.hosts)
	slow.Stop()

	d.mu.Lock()
	defer d.mu.Unlock()
	defer close(a.done)
	d.connecting = nil
	if a.err != nil {
		d.cfg.Knock()
		return
	}
	if d.ctx.Err() != nil {
		a.link.close()
		a.link, a.err = nil, context.Cause(d.ctx)
		return
	}
	d.links = append(d.links, a.link)
	if d.lost {
		d.lost = false
		d.notify("connected to the bastion again")
	}
	d.wg.Go(func() { d.watch(a.link) })
}

// watch keeps a connection alive and reports its end.
func (d *Door) watch(l *link) {
	l.keepAlive(d.cfg.KeepAlive)
	if d.ctx.Err() != nil {
		return
	}
	d.cfg.Losses.Add(1)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cfg.Knock()
	if !d.lost {
		d.lost = true
		d.notify(fmt.Sprintf("lost the connection to the bastion at %s; the next use connects again", d.cfg.Gateway))
	}
}

// notify runs on its own goroutine, because Notice may call the door while it holds its
// lock.
func (d *Door) notify(text string) {
	d.wg.Go(func() { d.cfg.Notice(text) })
}
