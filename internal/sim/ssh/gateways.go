// Package ssh runs the bastions of the region's public gateways. These are real SSH
// servers on the gateways' public addresses, which are loopback addresses of this host.
// They only forward connections into the gateway's private networks.
package ssh

import (
	"crypto/ed25519"
	"crypto/rand"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	xssh "golang.org/x/crypto/ssh"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
)

// Options configures the gateways of a region.
type Options struct {
	Fabric *fabric.Fabric
	Log    *slog.Logger // nil is silent
	// ClientAddress is the apparent address of the administrator. Clients on this host all
	// connect from 127.0.0.1, which is in no allowed range. The zero value is inside every
	// range outside 192.0.2.0/24; an empty list admits nobody. A client that binds another
	// loopback address keeps it.
	ClientAddress netip.Addr
	// RoundTrip is how far away a new client is, in real time; nil is near.
	RoundTrip func() time.Duration
	// OtherSource says whether a bastion connects from the address before its gateway's; nil is no.
	OtherSource func() bool
	// Behaviour says how a bastion refuses and limits channels; nil is as OpenSSH does.
	Behaviour func() fault.Bastion
}

// Gateways is all public gateways of a region.
type Gateways struct {
	options Options

	mu      sync.Mutex
	running map[string]*gateway
	// hostKeys outlive their gateways, so that a gateway's ID never gets another key.
	hostKeys map[string]xssh.Signer
	closed   bool
}

var _ hardware.Gateways = (*Gateways)(nil)

// New returns a region without gateways.
func New(o Options) *Gateways {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.RoundTrip == nil {
		o.RoundTrip = func() time.Duration { return 0 }
	}
	if o.Behaviour == nil {
		o.Behaviour = func() fault.Bastion { return fault.Bastion{} }
	}
	return &Gateways{options: o, running: map[string]*gateway{}, hostKeys: map[string]xssh.Signer{}}
}

// Apply implements hardware.Gateways. It returns when the gateway has the new
// configuration. Connections stay open unless the bastion is switched off or loses its
// public address or their private network. Allowed ranges and keys apply to new
// connections.
func (s *Gateways) Apply(conf hardware.Gateway) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	g := s.running[conf.ID]
	if g == nil {
		key, err := s.hostKey(conf.ID)
		if err != nil {
			s.options.Log.Error("gateway has no host key", "gateway", conf.ID, "err", err)
			return
		}
		g = newGateway(s.options, conf.ID, key)
		s.running[conf.ID] = g
	}
	g.apply(conf)
}

// Remove implements hardware.Gateways. It returns when the gateway's listener
// and connections are closed.
func (s *Gateways) Remove(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g := s.running[id]; g != nil {
		delete(s.running, id)
		g.apply(hardware.Gateway{ID: id})
	}
}

// Close removes all gateways for good.
func (s *Gateways) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for id, g := range s.running {
		delete(s.running, id)
		g.apply(hardware.Gateway{ID: id})
	}
	return nil
}

func (s *Gateways) hostKey(id string) (xssh.Signer, error) {
	if key := s.hostKeys[id]; key != nil {
		return key, nil
	}
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	key, err := xssh.NewSignerFromKey(private)
	if err != nil {
		return nil, err
	}
	s.hostKeys[id] = key
	return key, nil
}
