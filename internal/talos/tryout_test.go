package talos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// A server of Elastic Metal has no other door than its own firewall. So it tries a change first, and
// keeps it only if bastide comes in again.
func TestAMetalNodeTriesAChangeFirst(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().must("machine/staging-system-1")
	impatient := quick
	impatient.Trial = 200 * time.Millisecond
	s.estate.Pools[0].Metal = &estate.Metal{Disk: estate.MetalDisk{MinSize: 10 * estate.GB}}
	for _, shut := range []bool{false, true} {
		s.estate.Talos.Patches.Workers = []string{talostest.Write(t, s.estate, "change.yaml", fmt.Sprintf("machine: {sysctls: {a: %t}}\n", shut))}
		s.rerun()
		if shut {
			s.with(impatient)
		}
		var closed atomic.Bool
		dial := s.cluster.Reach.Dial
		s.cluster.Reach.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if closed.Load() {
				return nil, errors.New("i/o timeout")
			}
			return dial(ctx, network, address)
		}
		before := s.farm.changes()
		s.farm.with("staging-system-1", func(n *fakeNode) {
			n.state = reach.Ours // it has joined
			n.after = func(_ *fakeNode, method string) error {
				if method == "ApplyConfiguration" && len(s.farm.changes()) > len(before) { // it was no dry run
					closed.Store(shut)
				}
				return nil
			}
		})
		err := s.apply("machine/staging-system-1")
		sent := strings.Join(s.farm.changes()[len(before):], "; ")
		tried := "staging-system-1 ApplyConfiguration TRY in configured"
		if shut {
			s.refuses(err, outcome.Failed, "the node undoes it", "admin.cidrs")
			if sent != tried {
				t.Errorf("the firewall shuts bastide out: sent %s", sent)
			}
		} else if want := tried + "; staging-system-1 ApplyConfiguration NO_REBOOT in configured"; err != nil || sent != want {
			t.Errorf("sent %s, want %s; %v", sent, want, err)
		}
	}
}

// Without its address in admin.cidrs, a first up never reaches a node.
func TestSilenceOfAPublicNode(t *testing.T) {
	m := &machineStep{c: &Cluster{estate: &estate.Estate{Network: estate.Network{Mode: estate.ModePublic}}},
		last: string(reach.Unreachable), silence: reach.Contact{State: reach.Unreachable}}
	if err := m.expired(time.Minute); !strings.Contains(err.Error(), "make sure that admin.cidrs has your public address") {
		t.Error(err)
	}
}
