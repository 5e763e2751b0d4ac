package talos

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/door"
	"bastide/internal/outcome"
)

// unplug makes the nodes unreachable until the attachment was recreated cures times. Connections to the addresses that
// closes selects open, and end at once.
func (s *scene) unplug(cures int32, closes func(netip.Addr) bool) (recreated *atomic.Int32) {
	recreated = new(atomic.Int32)
	s.cluster.Reach.Limits.FirstAnswer = time.Millisecond
	s.cluster.Attachment.recreate = func(context.Context) error {
		recreated.Add(1)
		return nil
	}

	s.cluster.Reach.Dial = func(ctx context.Context, kind, address string) (net.Conn, error) {
		switch {
		case recreated.Load() >= cures:
			return s.farm.dial(ctx, kind, address)
		case closes(netip.MustParseAddrPort(address).Addr()):
			here, there := net.Pipe()
			return here, there.Close()
		}
		return nil, errors.New("no route to host")
	}
	return recreated
}

func noAddress(netip.Addr) bool { return false }

func TestADeadAttachmentIsRecreatedOnce(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	recreated := s.unplug(1, noAddress)
	s.must(controlPlane...)
	if n := recreated.Load(); n != 1 {
		t.Errorf("it was recreated %d times", n)
	}

	s = newScene(t)
	s.unplug(2, noAddress)
	s.cluster.Reach.Limits.Node = time.Second
	s.refuses(s.apply(controlPlane[0]), outcome.Failed, "private-boot", "mode: public", "Scaleway bills")
}

func TestAnAttachmentIsNotDeadIfTheLoadBalancerAnswers(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	balancer := s.cluster.Reach.At().API
	for name, c := range map[string]struct {
		closes func(netip.Addr) bool
		dead   bool
	}{
		"nothing answers":                 {noAddress, true},
		"the bastion closes each channel": {func(netip.Addr) bool { return true }, true},
		"only the nodes are down":         {func(a netip.Addr) bool { return a == balancer }, false},
	} {
		s.rerun().unplug(1, c.closes)
		if _, err := s.observe(); err != nil {
			t.Fatal(err)
		}
		if dead := s.cluster.Attachment.SeemsDead(t.Context()); dead != c.dead {
			t.Errorf("%s: it seems dead: %t", name, dead)
		}
	}
}

func TestALostBastionIsNoDeadAttachment(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.unplug(1, noAddress)
	s.cluster.Reach.Dial = func(context.Context, string, string) (net.Conn, error) {
		return nil, &door.DialError{Failure: door.NoBastion}
	}

	if _, err := s.observe(); err != nil {
		t.Fatal(err)
	}
	if s.cluster.Attachment.SeemsDead(t.Context()) {
		t.Error("it seems dead")
	}
}
