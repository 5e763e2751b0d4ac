package talos

import (
	"slices"
	"testing"
	"time"

	cosiv1alpha1 "github.com/cosi-project/runtime/api/v1alpha1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/outcome"
)

// These are encodings of the resource EtcdMembershipStatus of Talos 1.15.
var (
	preparing     = []byte{}
	joining       = []byte{1 << 3, 1}
	member        = []byte{1 << 3, 3}
	unclearPhases = map[string][]byte{
		"a later phase":     {1 << 3, 6},
		"a phase as a word": {1<<3 | 2, 1, 'j'},
		"no such resource":  nil,
	}
)

func (n *fakeNode) tellMembership(in *cosiv1alpha1.GetRequest) (*cosiv1alpha1.GetResponse, error) {
	n.farm.mu.Lock()
	defer n.farm.mu.Unlock()
	if n.membership == nil || n.membership() == nil {
		return nil, status.Errorf(codes.PermissionDenied, "resource type %q is not supported", in.GetType())
	}
	return &cosiv1alpha1.GetResponse{Resource: &cosiv1alpha1.Resource{Spec: &cosiv1alpha1.Spec{ProtoSpec: n.membership()},
		Metadata: &cosiv1alpha1.Metadata{Namespace: in.GetNamespace(), Type: in.GetType(), Id: in.GetId(), Version: "1", Phase: "running"}}}, nil
}

// upgradeTo115 gives nodes the life cycle of etcd of Talos 1.15.
func (s *scene) upgradeTo115(names ...string) *scene {
	for _, name := range names {
		s.farm.with(name, func(n *fakeNode) {
			n.version = "v1.15.0"
			n.membership = func() []byte {
				if n.cluster == "" {
					return joining
				}
				return member
			}
		})
	}
	return s
}

func (s *scene) showsPhase(name string, spec []byte) {
	s.upgradeTo115(name).farm.with(name, func(n *fakeNode) { n.membership = func() []byte { return spec } })
}

func TestRestoreOverTwoVersionsOfTalos(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().upgradeTo115("staging-cp-1", "staging-cp-3")
	if err := s.restores("s1").restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restored("s1")
}

func TestNoResetUnlessEveryPhaseIsUnderstood(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for name, spec := range unclearPhases {
		s.showsPhase("staging-cp-3", spec)
		t.Log(name)
		s.refuses(s.restores("s1").restore(t.Context()), outcome.Refused, "staging-cp-3: etcd is in ", "newer bastide")
		s.refuses(s.cluster.Restorable(), outcome.Refused, "staging-cp-3")
		_, err := s.rerun().cluster.CanReset(t.Context(), "staging-cp-2")
		s.refuses(err, outcome.Refused, "staging-cp-3")
	}

	s.showsPhase("staging-cp-3", preparing)
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.etcd, n.stuck = "Preparing", true })
	s.restores("s1").cluster.Reach.Limits.Reboot = 200 * time.Millisecond
	s.refuses(s.restore(t.Context()), outcome.Failed, "no node was reset", "--lost")
	if s.count("Reset") != 0 {
		t.Errorf("reset: %v", s.farm.changes())
	}
}

// Each of these nodes lists no service and shows no data, and yet may have a member.
func TestOnlyAJoiningNodeWithoutAMemberIsEmpty(t *testing.T) {
	t.Parallel()
	s := newScene(t).must(controlPlane...)
	specs := [][]byte{preparing, member, {1 << 3, 2}, {1 << 3, 4}, {1 << 3, 5}, slices.Concat(joining, []byte{2<<3 | 2, 1, 'a'})}
	for _, spec := range unclearPhases {
		specs = append(specs, spec)
	}
	for _, spec := range specs {
		s.showsPhase("staging-cp-2", spec)
		if h := s.cluster.Etcd().Health(t.Context()); h.Untouched() {
			t.Errorf("%v counts as empty: %s", spec, h.Describe())
		}
	}

	s.showsPhase("staging-cp-2", unclearPhases["a later phase"])
	s.cluster.Reach.Limits.Etcd = 500 * time.Millisecond
	s.refuses(s.apply(etcdUp), outcome.Unknown, "etcd was not bootstrapped")
	if s.count("Bootstrap") != 0 {
		t.Errorf("bootstrapped: %v", s.farm.changes())
	}
	s.upgradeTo115("staging-cp-2").rerun().must(etcdUp)
}
