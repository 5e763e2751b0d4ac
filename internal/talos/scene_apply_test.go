package talos

import (
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// Field report 21: the node took the configuration, the answer was lost.
func TestFieldReport21ApplyWhoseAnswerIsLost(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"staging-cp-1", "staging-system-1"} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.farm.with(name, func(n *fakeNode) {
				n.after = func(n *fakeNode, method string) error {
					if method == "ApplyConfiguration" {
						n.farm.mu.Lock()
						if !n.controlPlane() { // its kubelet joins meanwhile
							n.state = reach.Ours
						}
						n.farm.mu.Unlock()
						return status.Error(codes.Unavailable, "connection lost")
					}
					return nil
				}
			})
			s.must("machine/" + name)
			s.transcript(name + " ApplyConfiguration NO_REBOOT in maintenance")
		})
	}
}

func TestApplyThatNeverArrived(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	dropped := 0
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(_ *fakeNode, method string) error {
			if method == "ApplyConfiguration" && dropped < 2 {
				dropped++
				return status.Error(codes.Unavailable, "connection lost")
			}
			return nil
		}
	})
	s.must("machine/staging-cp-1")
	s.transcript("staging-cp-1 ApplyConfiguration NO_REBOOT in maintenance")
}

// The key of a node in maintenance is another one at each handshake here. What binds
// the version that was checked to the configuration that is sent is the connection:
// when it breaks in between, the node is checked again.
func TestEachConnectionIsChecked(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	cut := false
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(n *fakeNode, method string) error {
			if method == "ApplyConfiguration" && !cut {
				cut = true
				n.farm.mu.Lock()
				n.version = "v1.12.1" // another machine answers from now on
				n.farm.mu.Unlock()
				n.hangUp()
				return status.Error(codes.Unavailable, "connection lost")
			}
			return nil
		}
	})
	s.refuses(s.apply("machine/staging-cp-1"), outcome.Failed, "runs v1.12.1 and talos.version is v1.13.5")
	s.transcript()
}

// For a moment anything may answer at a node's address. Only what stays is believed.
func TestForeignCertificateForAMoment(t *testing.T) {
	t.Parallel()
	stranger, err := talostest.OtherBundle()
	if err != nil {
		t.Fatal(err)
	}
	for what, act := range map[string]func(*scene) error{
		"up": func(s *scene) error { return s.apply("machine/staging-cp-1") },
		"plan": func(s *scene) error {
			_, err := s.observe()
			return err
		},
	} {
		t.Run(what, func(t *testing.T) {
			s := newScene(t).must("machine/staging-cp-1")
			s.farm.with("staging-cp-1", func(n *fakeNode) { n.bundle, n.mistaken = stranger, 2 })
			if err := act(s); err != nil {
				t.Error(err)
			}
		})
	}
}

// Field reports 08 and 09: a node of another cluster, a bundle of another.
func TestFieldReport09AnotherClustersNode(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	stranger, err := talostest.OtherBundle()
	if err != nil {
		t.Fatal(err)
	}
	s.farm.with("staging-cp-2", func(n *fakeNode) { n.state, n.bundle = reach.Ours, stranger })
	s.refuses(s.apply("machine/staging-cp-2"), outcome.Refused, "staging-cp-2 belongs to another cluster", stranger.Fingerprint(), talostest.Bundle(t).Fingerprint())
	shown, err := s.observe()
	s.refuses(err, outcome.Refused, stranger.Fingerprint(), talostest.Bundle(t).Fingerprint(), "nothing was changed")
	s.transcript()
	for id, why := range map[string]string{"machine/staging-cp-2": stranger.Fingerprint(), "machine/staging-cp-1": "", etcdUp: "staging-cp-2", "kubernetes-nodes/staging": "staging-cp-2"} {
		if got := shown.Unreachable[id]; (got == "") != (why == "") || !strings.Contains(got, why) {
			t.Errorf("%s: %q, want %q", id, got, why)
		}
	}
}

func TestWrongSnapshot(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.farm.with("staging-system-1", func(n *fakeNode) { n.version = "v1.12.1" })
	s.refuses(s.apply("machine/staging-system-1"), outcome.Failed, "runs v1.12.1 and talos.version is v1.13.5")
	s.transcript()
}

func TestRejectedConfiguration(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(_ *fakeNode, method string) error {
			if method == "ApplyConfiguration" {
				return status.Error(codes.InvalidArgument, "unknown keys\ndiff:\n token: "+talostest.Bundle(t).Machine().TrustdInfo.Token)
			}
			return nil
		}
	})
	s.refuses(s.apply("machine/staging-cp-1"), outcome.Failed, "staging-cp-1 rejected its configuration", "unknown keys")
}

// A node whose version could not be read is not sent a configuration on trust.
func TestNodeWithoutAVersion(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	lost := 0
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(n *fakeNode, method string) error {
			switch {
			case method == "Version" && lost < 2:
				lost++
				return status.Error(codes.Unavailable, "connection lost")
			case method == "ApplyConfiguration" && lost < 2:
				n.farm.t.Error("it gets its configuration although its version is unknown")
			}
			return nil
		}
	})
	s.must("machine/staging-cp-1")
	s.transcript("staging-cp-1 ApplyConfiguration NO_REBOOT in maintenance")
}
