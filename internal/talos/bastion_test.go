package talos

import (
	"context"
	"crypto/ed25519"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/door"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
	simssh "bastide/internal/sim/ssh"
	"bastide/internal/talos/reach"
)

// simulatedDoor opens a door through the simulated region's bastion, into the empty network "private".
func (s *scene) simulatedDoor(behaviour fault.Bastion) (*door.Door, *fabric.Fabric) {
	s.t.Helper()
	key, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		s.t.Fatal(err)
	}
	free, err := net.Listen("tcp", "127.62.1.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	at := netip.MustParseAddrPort(free.Addr().String())
	_ = free.Close()

	network := fabric.New()
	gateways := simssh.New(simssh.Options{Fabric: network, Behaviour: func() fault.Bastion { return behaviour }})
	s.t.Cleanup(func() { _ = gateways.Close() })
	gateways.Apply(hardware.Gateway{ID: "gw", PublicIP: at.Addr(), BastionEnabled: true, BastionPort: int(at.Port()),
		Attachments:    []hardware.Attachment{{NetworkID: "private", Address: s.estate.DoorAddress()}},
		BastionAllowed: []netip.Prefix{netip.MustParsePrefix("198.51.100.7/32")},
		AuthorizedKeys: []string{string(ssh.MarshalAuthorizedKey(key.PublicKey()))}})

	d, err := door.Open(s.t.Context(), door.Config{Gateway: at, GatewayID: "gw", Network: s.estate.Network.CIDR.Prefix,
		KnownHosts: filepath.Join(s.t.TempDir(), "known_hosts"),
		Signers:    func() ([]ssh.Signer, error) { return []ssh.Signer{key}, nil }})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = d.Close() })
	return d, network
}

// workersBehind puts two workers behind a bastion. The first runs with its port closed, and the second is down.
func (s *scene) workersBehind(refusal fault.Refusal) {
	d, network := s.simulatedDoor(fault.Bastion{Refusal: refusal})
	nodes := s.cluster.Reach.At().Nodes
	network.HostUp("private", nodes["staging-system-1"])

	s.cluster.Reach.Limits.Patience = 7 * time.Second // the network gives up after five
	s.cluster.Reach.Dial = func(ctx context.Context, kind, address string) (net.Conn, error) {
		to := netip.MustParseAddrPort(address).Addr()
		if to == nodes["staging-system-1"] || to == nodes["staging-system-2"] {
			return d.DialContext(ctx, kind, address)
		}
		return s.farm.dial(ctx, kind, address)
	}
}

func TestBastionRefusalsDoNotBlockTheBootstrap(t *testing.T) {
	t.Parallel()
	s := newScene(t).must(controlPlane...).rerun()
	s.workersBehind(fault.RefusalBare)

	live, err := s.observe()
	if err != nil {
		t.Fatal(err)
	}
	if err := run.Blocked(plan.Make(s.graph, live)); err != nil {
		t.Error(err)
	}
}

func TestBastionRefusalsLeaveOnlyADeadWorkerOutOfARestore(t *testing.T) {
	t.Parallel()
	for _, refusal := range []fault.Refusal{fault.RefusalBare, fault.RefusalAfterAccept} {
		t.Run(string(refusal), func(t *testing.T) {
			t.Parallel()
			s := newScene(t).must(controlPlane...).restores("monday")
			s.cluster.skipDead = true
			s.workersBehind(refusal)

			if _, err := s.observe(); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(s.cluster.Dead, DeadWorkers{"staging-system-2"}) {
				t.Errorf("left out: %v", s.cluster.Dead)
			}
		})
	}
}

func TestChannelThatEndsBeforeTheHandshakeIsARefusal(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d, network := s.simulatedDoor(fault.Bastion{Refusal: fault.RefusalAfterAccept})
	node := s.cluster.Reach.At().Nodes["staging-system-1"]
	network.HostUp("private", node)

	s.cluster.Reach.Dial = func(ctx context.Context, kind, address string) (net.Conn, error) {
		conn, err := d.DialContext(ctx, kind, address)
		if err == nil {
			_, _ = io.Copy(io.Discard, conn) // until the bastion has closed it
		}
		return conn, err
	}

	if seen, _ := s.cluster.Reach.Shake(t.Context(), node); seen.State != reach.Refusing {
		t.Errorf("a node with a closed port is %s: %s", seen.State, seen.Why)
	}
}

func TestBastionWithFewChannels(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	d, network := s.simulatedDoor(fault.Bastion{Channels: 2})
	node := s.cluster.Reach.At().Nodes["staging-system-1"]
	network.HostUp("private", node)
	l, err := network.Listen("private", node, reach.APIPort)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	address := netip.AddrPortFrom(node, reach.APIPort).String()

	held := make([]io.Closer, 16)
	reach.Each(len(held), reach.AtOnce, func(i int) {
		c, err := d.DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Error(err)
		}
		held[i] = c
	})
	if t.Failed() {
		return
	}

	// A node for which no channel is left does not count as silent.
	s.cluster.Reach.Dial = d.DialContext
	s.cluster.Reach.Limits.Contact = 2 * time.Second
	if seen, _ := s.cluster.Reach.Shake(t.Context(), node); seen.Hopeless == nil || !strings.Contains(seen.Why, "channels") {
		t.Errorf("with all channels taken: %+v", seen)
	}

	time.AfterFunc(100*time.Millisecond, func() { _ = held[0].Close() })
	if _, err := d.DialContext(t.Context(), "tcp", address); err != nil {
		t.Errorf("after a channel was closed: %v", err)
	}
}
