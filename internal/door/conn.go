package door

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"
)

// conn is a channel to a private address as a net.Conn.
type conn struct {
	ssh.Channel
	link   *link
	remote *net.TCPAddr
	gone   sync.Once

	reads, writes deadline
	ended         atomic.Bool // closed by a deadline
	mayEnd        atomic.Bool // data has come, or this side has closed, so an end is no failure to connect
}

// Read returns io.EOF only if the other side closed the connection. If the bastion is
// lost, it returns io.ErrUnexpectedEOF. A bastion might accept a channel before it connects, so a channel
// that stays silent and then ends is a *DialError.
func (c *conn) Read(p []byte) (int, error) {
	if !c.reads.enter() {
		return 0, os.ErrDeadlineExceeded
	}
	defer c.reads.leave()

	begun := time.Now()
	n, err := c.Channel.Read(p)
	if n > 0 {
		c.mayEnd.Store(true)
	}
	neverAnswered := !c.mayEnd.Load() && time.Since(begun) >= slowFailure

	switch {
	case err == nil:
	case c.ended.Load():
		err = os.ErrDeadlineExceeded
	case errors.Is(err, io.EOF) && (c.link.wire.failed.Load() || c.link.isDead()):
		err = io.ErrUnexpectedEOF
	case errors.Is(err, io.EOF) && neverAnswered:
		err = &DialError{Address: c.remote.AddrPort(), Failure: Unreachable}
	}
	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	if !c.writes.enter() {
		return 0, os.ErrDeadlineExceeded
	}
	defer c.writes.leave()
	n, err := c.Channel.Write(p)
	switch {
	case err == nil:
	case c.ended.Load():
		err = os.ErrDeadlineExceeded
	case errors.Is(err, io.EOF): // the library's word for "no longer open"
		err = syscall.EPIPE
	}
	return n, err
}

func (c *conn) CloseWrite() error {
	c.mayEnd.Store(true)
	return c.Channel.CloseWrite()
}

func (c *conn) Close() error {
	c.mayEnd.Store(true)
	c.gone.Do(func() { c.link.open.Add(-1) })
	c.reads.stop()
	c.writes.stop()
	if err := c.Channel.Close(); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil // already closed from the other side
}

func (c *conn) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error {
	_ = c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error  { c.reads.set(t, c.end); return nil }
func (c *conn) SetWriteDeadline(t time.Time) error { c.writes.set(t, c.end); return nil }

// end closes the channel. Nothing else interrupts a read or a write.
func (c *conn) end() {
	c.ended.Store(true)
	_ = c.Close()
}

// deadline adds a deadline to one direction of an SSH channel, which has none. If it
// passes while the direction is idle, only later calls fail. If it passes during a call,
// the connection is closed.
type deadline struct {
	mu     sync.Mutex
	timer  *time.Timer
	set_   int // counts set calls, so that a timer that was replaced does nothing
	passed bool
	busy   int
	closed bool // a later timer would keep the whole SSH connection in memory until it fires
}

func (d *deadline) set(t time.Time, end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
	d.set_++
	mine, left := d.set_, time.Until(t)
	d.passed = !t.IsZero() && left <= 0
	if t.IsZero() || d.closed {
		return
	}
	d.timer = time.AfterFunc(left, func() {
		d.mu.Lock()
		current := d.set_ == mine
		d.passed = d.passed || current
		interrupt := current && d.busy > 0
		d.mu.Unlock()
		if interrupt {
			end()
		}
	})
}

func (d *deadline) enter() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.passed {
		return false
	}
	d.busy++
	return true
}

func (d *deadline) leave() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.busy--
}

func (d *deadline) stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	if d.timer != nil {
		d.timer.Stop()
	}
}
