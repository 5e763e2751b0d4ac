// Package door opens a way into the estate's private network: SSH through the public
// gateway's bastion. A Door is a few SSH connections of this process and ends with it. It
// opens no port to the world.
//
//	door.Open         connects, checks the gateway's host key, keeps alive, reconnects
//	Door.DialContext  connects to a private address and port
//	Door.Proxy        an HTTP CONNECT proxy on 127.0.0.1, for other programs
//	Door.Run          runs a program with that proxy, a kubeconfig and a talosconfig
//	Sweep             removes the leftovers of a killed run
package door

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

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// User is the account for forwarding on every Scaleway gateway.
const User = "bastion"

// Config describes the gateway.
type Config struct {
	// AddressAdvice replaces the advice to check admin.cidrs if the bastion does not answer; optional.
	AddressAdvice advice.Advice

	Gateway   netip.AddrPort // the bastion's public address and port
	GatewayID string         // Scaleway's ID of the gateway; its host key is remembered under it
	Network   netip.Prefix   // the estate's private network; nothing outside it is dialled
	// KnownHosts is the file with host keys, ENV/.bastide/known_hosts.
	KnownHosts string
	// OnlyKnown makes Open refuse a gateway that has no host key in that file, instead of recording one.
	OnlyKnown bool
	// Issued is set if the address comes from a person's credentials, and not from Scaleway.
	Issued *Issued
	// Signers returns the keys to offer, in order. Each connection calls it, because an
	// agent may have been unlocked or changed.
	Signers func() ([]ssh.Signer, error)
	// Notice gets messages for the user, such as a first contact or a lost connection. It
	// may be nil, and is called from any goroutine.
	Notice func(string)
	// Knock is called when a connection to the bastion is slow, fails or is lost. The caller can check the allowed
	// ranges while the door tries again. It may be nil, and must not block.
	Knock func()
	// Losses counts the connections that have ended while the door was open. It may be nil.
	Losses *atomic.Int64

	// Patience is how long Open waits for a bastion that does not answer; 30 s when 0.
	Patience time.Duration
	// Fresh means that the gateway was just created or changed. It learns the project's
	// keys late, so Open tries a refused key again until Patience is over.
	Fresh bool
	// DialTimeout limits every DialContext, including a new connection to the bastion; 20
	// s when 0.
	DialTimeout time.Duration
	// KeepAlive is the time between two keepalives. If the bastion does not answer one
	// within that time, the connection ends; 15 s when 0.
	KeepAlive time.Duration
}

// Door is an open way into one private network. It is safe for concurrent use.
type Door struct {
	cfg   Config
	hosts *hostKeys
	ctx   context.Context // ends with Close and with the context given to Open
	shut  context.CancelCauseFunc
	wg    sync.WaitGroup

	mu         sync.Mutex
	links      []*link
	connecting *attempt
	lost       bool // a connection was lost and no other made since
}

var errClosed = errors.New("the door is closed")

// Open connects to the bastion. The door stays open until Close or the end of ctx. If a
// child program handles signals, pass a context that signals do not end.
func Open(ctx context.Context, cfg Config) (*Door, error) {
	if !cfg.Gateway.IsValid() || !cfg.Network.IsValid() || cfg.KnownHosts == "" || cfg.Signers == nil {
		return nil, fmt.Errorf("door: gateway, network, known hosts and signers are all needed")
	}
	cfg = withDefaults(cfg)
	d := &Door{cfg: cfg, hosts: &hostKeys{file: cfg.KnownHosts, id: cfg.GatewayID, notice: cfg.Notice}}
	d.hosts.onlyKnown.Store(cfg.OnlyKnown)
	defer d.hosts.onlyKnown.Store(false)
	d.ctx, d.shut = context.WithCancelCause(ctx)
	patience, cancel := context.WithTimeout(d.ctx, cfg.Patience)
	defer cancel()
	if _, err := d.link(patience, cfg.Fresh); err != nil {
		err = openError(cfg, err)
		_ = d.Close()
		return nil, err
	}
	context.AfterFunc(d.ctx, d.closeLinks)
	return d, nil
}

func withDefaults(cfg Config) Config {
	if cfg.Notice == nil {
		cfg.Notice = func(string) {}
	}
	if cfg.Losses == nil {
		cfg.Losses = new(atomic.Int64)
	}
	if cfg.Knock == nil {
		cfg.Knock = func() {}
	}
	cfg.Patience = cmp.Or(cfg.Patience, 30*time.Second)
	cfg.DialTimeout = cmp.Or(cfg.DialTimeout, 20*time.Second)
	cfg.KeepAlive = cmp.Or(cfg.KeepAlive, 15*time.Second)
	return cfg
}

// openError explains why the bastion refused.
func openError(cfg Config, err error) error {
	var told *outcome.Error
	what := fmt.Sprintf("could not connect to the bastion at %s", cfg.Gateway)
	switch {
	case errors.As(err, &told):
		return err
	case cfg.Issued != nil && !errors.Is(err, context.Canceled):
		return cfg.Issued.explain(what, err)
	case errors.Is(err, ErrNotAccepted):
		return outcome.Refuse(what, "it accepted none of your SSH keys",
			"set BASTIDE_SSH_IDENTITY to the private half of a key in admin.sshKeys, or add it to the SSH agent").Because(err)
	case errors.Is(err, context.Canceled):
		return err
	case cfg.AddressAdvice.Text != "":
		return outcome.CannotTell(what, err.Error(), cfg.AddressAdvice).Because(err)
	}
	return outcome.CannotTell(what, err.Error(),
		"check that the gateway runs with its bastion on and that your public address is in admin.cidrs, then run the command again").Because(err)
}

// DialContext connects to a private address and port through the bastion. The network is
// "tcp" and the address is numeric. Failures are *DialError. The connection supports
// half-close. A deadline that passes during a read or a write closes it.
func (d *Door) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	target, err := netip.ParseAddrPort(address)
	if err != nil || (network != "tcp" && network != "tcp4") {
		return nil, fmt.Errorf("door: %s %s: only tcp to a numeric address and port can be dialled", network, address)
	}
	if !d.cfg.Network.Contains(target.Addr()) {
		return nil, &DialError{Address: target, Failure: Outside, Err: fmt.Errorf("it is not in %s", d.cfg.Network)}
	}
	ctx, cancel := context.WithTimeout(ctx, d.cfg.DialTimeout)
	defer cancel()
	return d.awaitChannel(ctx, target)
}

// Close closes every connection and waits for the door's goroutines.
func (d *Door) Close() error {
	d.shut(errClosed)
	d.closeLinks()
	d.wg.Wait()
	return nil
}

func (d *Door) closeLinks() {
	d.mu.Lock()
	links := d.links
	d.links = nil
	d.mu.Unlock()
	for _, l := range links {
		l.close()
	}
}
