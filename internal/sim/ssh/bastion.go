package ssh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	xssh "golang.org/x/crypto/ssh"
)

// The user of a bastion, and the defaults of OpenSSH's server.
const (
	userName     = "bastion"
	maxAuthTries = 6
	loginGrace   = 2 * time.Minute
)

// bastion is a gateway's SSH server while it is on. Its port can change, its address
// cannot.
type bastion struct {
	gateway *gateway
	address netip.Addr
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	listener net.Listener // nil when the port could not be had
	port     int
	open     map[net.Conn]struct{}
	closed   bool
}

func newBastion(g *gateway, address netip.Addr) *bastion {
	b := &bastion{gateway: g, address: address, open: map[net.Conn]struct{}{}}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}

// listen changes the port. Open connections continue, as sessions survive a restart of
// OpenSSH's server.
func (b *bastion) listen(port int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.listener != nil && b.port == port {
		return nil
	}
	if b.listener != nil {
		_ = b.listener.Close()
		b.listener = nil
	}
	if port < 1 || port > 65535 {
		return fmt.Errorf("%d is no TCP port", port)
	}
	l, err := b.gateway.fabric.ListenPublic(netip.AddrPortFrom(b.address, uint16(port)))
	if err != nil {
		return err
	}
	b.listener, b.port = l, port
	b.running.Go(func() { b.accept(l) })
	return nil
}

// close returns when the bastion has stopped completely.
func (b *bastion) close() {
	b.cancel()
	b.mu.Lock()
	b.closed = true
	if b.listener != nil {
		_ = b.listener.Close()
	}
	b.mu.Unlock()
	b.cut()
	b.running.Wait()
}

// cut ends all connections.
func (b *bastion) cut() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for c := range b.open {
		_ = c.Close()
	}
}

func (b *bastion) accept(l net.Listener) {
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			// For example no file descriptors left. The server has to keep listening.
			b.gateway.log.Error("bastion cannot accept", "err", err)
			select {
			case <-b.ctx.Done():
				return
			case <-time.After(50 * time.Millisecond):
				continue
			}
		}
		b.running.Go(func() { b.serve(c) })
	}
}

func (b *bastion) track(c net.Conn) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.closed {
		b.open[c] = struct{}{}
	}
	return !b.closed
}

func (b *bastion) forget(c net.Conn) {
	_ = c.Close()
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.open, c)
}

// serve handles one client. A client from outside the allowed ranges gets no answer, not
// even the server's name.
func (b *bastion) serve(c net.Conn) {
	defer b.forget(c)
	if !b.track(c) {
		return
	}
	client := cmp.Or(b.gateway.fabric.Clients.Of(c), b.gateway.client)
	if !b.gateway.rules.Load().admits(c.RemoteAddr(), client) {
		b.gateway.log.Info("bastion turns a client away: its address is outside the allowed ranges", "from", c.RemoteAddr())
		return
	}
	_ = c.SetDeadline(time.Now().Add(loginGrace))
	far, end := withDelay(b.ctx, c, b.gateway.trip())
	defer end()
	conn, channels, requests, err := xssh.NewServerConn(far, b.config())
	if err != nil {
		b.gateway.log.Info("bastion login failed", "from", c.RemoteAddr(), "err", err)
		return
	}
	_ = c.SetDeadline(time.Time{})
	b.gateway.log.Info("bastion login", "from", c.RemoteAddr(), "key", conn.Permissions.Extensions[keyFingerprint])

	ctx, gone := context.WithCancel(b.ctx)
	defer gone()
	// The answer to all global requests is no. OpenSSH's server answers keepalives like
	// that too, and a bastion does not listen for its clients.
	b.running.Go(func() { xssh.DiscardRequests(requests) })

	var open atomic.Int64
	for asked := range channels {
		if limit := b.gateway.behaves().Channels; limit > 0 && open.Load() >= int64(limit) {
			_ = asked.Reject(xssh.ResourceShortage, "too many channels")
			continue
		}

		open.Add(1)
		b.running.Go(func() {
			defer open.Add(-1)
			b.openChannel(ctx, asked)
		})
	}
}

const keyFingerprint = "key-fingerprint"

func (b *bastion) config() *xssh.ServerConfig {
	cfg := &xssh.ServerConfig{
		ServerVersion: "SSH-2.0-OpenSSH_9.2p1",
		MaxAuthTries:  maxAuthTries / 2, // the library allows twice as many offers of a key
		PublicKeyCallback: func(who xssh.ConnMetadata, key xssh.PublicKey) (*xssh.Permissions, error) {
			// The bastion reads the keys at each login, so that a new one works at once.
			if who.User() != userName || !b.gateway.rules.Load().keys[string(key.Marshal())] {
				return nil, fmt.Errorf("user %q may not log in with %s", who.User(), xssh.FingerprintSHA256(key))
			}
			return &xssh.Permissions{Extensions: map[string]string{keyFingerprint: xssh.FingerprintSHA256(key)}}, nil
		},
	}
	cfg.AddHostKey(b.gateway.hostKey)
	return cfg
}
