package door

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
)

// ErrNotAccepted means that the bastion accepted none of the offered SSH keys.
var ErrNotAccepted = errors.New("no key was accepted")

var errLost = errors.New("the connection to the bastion was lost")

// link is one SSH connection to the bastion.
type link struct {
	client *ssh.Client
	wire   *wire
	dead   chan struct{} // closed once the connection is gone
	once   sync.Once
	open   atomic.Int64 // channels
}

// wire records that the TCP connection failed, so that a channel that ends with it does
// not look closed properly.
type wire struct {
	net.Conn
	failed atomic.Bool
	heard  atomic.Bool // data has come since the last look
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	w.heard.Store(n > 0)
	if err != nil {
		w.failed.Store(true)
	}
	return n, err
}

// connect connects, checks the host key and logs in, before ctx ends.
func connect(ctx context.Context, cfg Config, hosts *hostKeys) (*link, error) {
	var dialer net.Dialer
	if cfg.Issued.mayBeShut() {
		dialer.Timeout = shutPatience
	}
	raw, err := dialer.DialContext(ctx, "tcp", cfg.Gateway.String())
	if err != nil {
		return nil, err
	}
	// The handshake has no context. Closing the socket ends it.
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer stop()
	w := &wire{Conn: raw}
	client, err := handshake(w, cfg, hosts)
	if err != nil {
		_ = raw.Close()
		if ctx.Err() != nil && !permanent(err) {
			err = fmt.Errorf("the SSH handshake did not finish: %w", context.Cause(ctx))
		}
		return nil, err
	}
	l := &link{client: client, wire: w, dead: make(chan struct{})}
	go func() {
		_ = client.Wait()
		l.bury()
	}()
	return l, nil
}

func handshake(w *wire, cfg Config, hosts *hostKeys) (*ssh.Client, error) {
	algorithms, check, err := trust(cfg, hosts)
	if err != nil {
		return nil, err
	}
	config := &ssh.ClientConfig{
		User:              User,
		HostKeyCallback:   func(_ string, _ net.Addr, key ssh.PublicKey) error { return check(key) },
		HostKeyAlgorithms: algorithms,
		ClientVersion:     "SSH-2.0-bastide",
	}
	Offer(config, cfg.Signers)
	conn, channels, requests, err := ssh.NewClientConn(w, cfg.Gateway.String(), config)
	if err != nil {
		return nil, NotAccepted(err)
	}
	return ssh.NewClient(conn, channels, requests), nil
}

// NotAccepted recognises a failed login and makes it an ErrNotAccepted. The library has no error type for it, and servers
// that limit the tries disconnect instead.
func NotAccepted(err error) error {
	for _, text := range []string{"unable to authenticate", "oo many authentication failures"} {
		if strings.Contains(err.Error(), text) {
			return fmt.Errorf("%w: %w", ErrNotAccepted, err)
		}
	}
	return err
}

// dial opens a channel to a private address. The library's call has no context, so a
// channel that comes too late is closed.
func (l *link) dial(ctx context.Context, target netip.AddrPort) (net.Conn, error) {
	l.open.Add(1)
	begun := time.Now()
	type result struct {
		channel  ssh.Channel
		requests <-chan *ssh.Request
		err      error
	}
	opened := make(chan result, 1)
	go func() {
		channel, requests, err := l.client.OpenChannel("direct-tcpip", ssh.Marshal(struct {
			Host       string
			Port       uint32
			Originator string
			From       uint32
		}{target.Addr().String(), uint32(target.Port()), "127.0.0.1", 0}))
		opened <- result{channel, requests, err}
	}()
	select {
	case r := <-opened:
		if r.err == nil {
			go ssh.DiscardRequests(r.requests)
			return &conn{Channel: r.channel, link: l, remote: net.TCPAddrFromAddrPort(target)}, nil
		}
		l.open.Add(-1)
		if refused := (*ssh.OpenChannelError)(nil); errors.As(r.err, &refused) {
			return nil, &rejection{OpenChannelError: refused, after: time.Since(begun)}
		}
		l.close()
		return nil, errLost
	case <-ctx.Done():
		go func() {
			defer l.open.Add(-1)
			if r := <-opened; r.err == nil {
				go ssh.DiscardRequests(r.requests)
				_ = r.channel.Close()
			}
		}()
		return nil, context.Cause(ctx)
	}
}

// keepAlive sends keepalives until the connection ends, and closes it if an answer is
// late. A refusal is an answer too.
func (l *link) keepAlive(every time.Duration) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		select {
		case <-l.dead:
			return
		case <-tick.C:
		}
		answered := make(chan error, 1)
		go func() {
			_, _, err := l.client.SendRequest("keepalive@openssh.com", true, nil)
			answered <- err
		}()
		l.await(answered, every)
	}
}

// await waits for the answer to a keepalive as long as other data comes. On a slow line it queues behind a transfer.
func (l *link) await(answered <-chan error, silence time.Duration) {
	for {
		l.wire.heard.Store(false)
		select {
		case err := <-answered:
			if err != nil {
				l.close()
			}
		case <-time.After(silence):
			if l.wire.heard.Load() {
				continue
			}
			l.close()
		case <-l.dead:
		}
		return
	}
}

func (l *link) isDead() bool {
	select {
	case <-l.dead:
		return true
	default:
		return false
	}
}

func (l *link) bury() { l.once.Do(func() { close(l.dead) }) }

// close closes the connection and all its channels.
func (l *link) close() {
	l.bury()
	_ = l.client.Close()
}
