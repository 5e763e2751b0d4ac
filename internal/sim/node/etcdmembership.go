package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/resource/meta"
	"github.com/cosi-project/runtime/pkg/resource/protobuf"
	"github.com/cosi-project/runtime/pkg/resource/typed"
	"github.com/cosi-project/runtime/pkg/state/registry"
	"github.com/siderolabs/talos/pkg/machinery/resources/etcd"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/sim/hardware"
)

// From Talos 1.15 on, a controller decides how etcd gets its data, and publishes its phase. The service exists only
// after that decision. The library is older, so the resource is declared here.

const membershipType = "EtcdMembershipStatuses.etcd.talos.dev"

type membershipPhase int

const (
	phasePreparing membershipPhase = iota
	phaseJoining
	phaseLearner
	phaseMember
	phaseLeaving
	phaseLeft
	phaseUnknown // of no real version
)

func (p membershipPhase) MarshalText() ([]byte, error) {
	return []byte([]string{"preparing", "joining", "learner", "member", "leaving", "left", "unknown"}[p]), nil
}

type membershipStatus struct {
	Phase    membershipPhase `yaml:"phase" protobuf:"1"`
	MemberID string          `yaml:"memberID,omitempty" protobuf:"2"`
	Error    string          `yaml:"error,omitempty" protobuf:"3"`
}

func (s membershipStatus) DeepCopy() membershipStatus { return s }

type membershipDefinition struct{}

func (membershipDefinition) ResourceDefinition() meta.ResourceDefinitionSpec {
	return meta.ResourceDefinitionSpec{Type: membershipType, DefaultNamespace: etcd.NamespaceName}
}

type membershipResource = typed.Resource[membershipStatus, membershipDefinition]

var registerMembershipEncoding = sync.OnceValue(func() error {
	return protobuf.RegisterDynamic[membershipStatus](membershipType, &membershipResource{})
})

// membership is what that controller knows in one boot. On an older Talos it does nothing.
type membership struct {
	node *node

	mu       sync.Mutex
	active   bool
	status   membershipStatus
	rejected string // why a snapshot was not restored; it is reported until etcd is launched
}

// activate gives a node of Talos 1.15 or later the resource.
func (m *membership) activate() error {
	if !laterThanLibrary(m.node.version()) {
		return nil
	}
	if err := registerMembershipEncoding(); err != nil {
		return err
	}
	m.mu.Lock()
	m.active = true
	m.mu.Unlock()
	return registry.NewResourceRegistry(m.node.resources).Register(context.Background(), &membershipResource{})
}

func (m *membership) read() (s membershipStatus, active bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status, m.active
}

func (m *membership) isActive() bool {
	_, active := m.read()
	return active
}

func (m *membership) change(edit func(*membershipStatus)) {
	unknown := m.node.live().UnknownPhase
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.active {
		return
	}
	edit(&m.status)
	shown := m.status
	if unknown {
		shown.Phase = phaseUnknown
	}
	m.node.put(typed.NewResource[membershipStatus, membershipDefinition](
		resource.NewMetadata(etcd.NamespaceName, membershipType, "etcd", resource.VersionUndefined), shown))
}

// publish shows the present status.
func (m *membership) publish() { m.change(func(*membershipStatus) {}) }

// enter reports a phase, with the member's ID unless that is 0.
func (m *membership) enter(phase membershipPhase, id uint64) {
	m.change(func(s *membershipStatus) {
		*s = membershipStatus{Phase: phase}
		if id != 0 {
			s.MemberID = etcd.FormatMemberID(id)
		}
		if phase == phaseJoining {
			s.Error = m.rejected
		} else {
			m.rejected = ""
		}
	})
}

// complain reports why an attempt to join has failed.
func (m *membership) complain(err error) {
	m.change(func(s *membershipStatus) {
		s.Error = err.Error()
		if m.rejected != "" {
			s.Error = m.rejected + "; " + s.Error
		}
	})
}

func (m *membership) reject(err error) {
	m.change(func(s *membershipStatus) {
		m.rejected = "failed to recover etcd from the snapshot: " + err.Error()
		*s = membershipStatus{Phase: phaseJoining, Error: m.rejected}
	})
}

// refuseBootstrap accepts a request only in the phase joining, and without a member's ID.
func (m *membership) refuseBootstrap() error {
	switch s, active := m.read(); {
	case !active, s.Phase == phaseJoining && s.MemberID == "":
		return nil
	case s.Phase == phasePreparing:
		return status.Error(codes.FailedPrecondition, "etcd is not ready yet")
	case s.Phase == phaseLeaving, s.Phase == phaseLeft:
		return status.Error(codes.FailedPrecondition,
			"etcd member left the cluster, the machine should be rebooted to join the cluster back")
	}
	return status.Error(codes.AlreadyExists, "etcd data directory is not empty")
}

// learnerMarker is the file that has a learner's ID until its promotion.
func (e *etcdService) learnerMarker() string { return filepath.Join(e.dataDir(), ".talos-learner") }

func (e *etcdService) markLearner(id uint64) error {
	if !e.membership.isActive() {
		return nil
	}
	return os.WriteFile(e.learnerMarker(), []byte(etcd.FormatMemberID(id)), 0o600)
}

// dropInterruptedLearner removes a learner of an earlier boot with its data. One that was promoted keeps both.
func (e *etcdService) dropInterruptedLearner(ctx context.Context) error {
	text, err := os.ReadFile(e.learnerMarker())
	if errors.Is(err, os.ErrNotExist) || !e.membership.isActive() {
		return nil
	}
	id, _ := etcd.ParseMemberID(string(text)) // without an ID, the data is still disposable
	e.membership.enter(phaseJoining, id)
	for {
		voter, err := e.removeUnlessVoter(ctx, id)
		switch {
		case err == nil && voter:
			return os.Remove(e.learnerMarker())
		case err == nil:
			return e.wipe()
		}
		e.membership.complain(fmt.Errorf("error getting state of the etcd learner: %w", err))
		if err := e.node.pause(ctx, etcdJoinPeriod); err != nil {
			return err
		}
	}
}

func (e *etcdService) removeUnlessVoter(ctx context.Context, id uint64) (voter bool, err error) {
	ctx, ended := e.node.try(ctx, joinTryTime)
	defer ended()
	c, err := e.node.etcdCluster(ctx)
	if err != nil {
		return false, err
	}
	defer func() { _ = c.Close() }()
	list, err := c.MemberList(ctx)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(list.Members, func(m *etcdserverpb.Member) bool { return m.ID == id })
	if i < 0 || !list.Members[i].IsLearner {
		return i >= 0, nil
	}
	_, err = c.MemberRemove(ctx, id)
	return false, err
}

func (e *etcdService) wipe() error {
	return errors.Join(os.RemoveAll(e.dataDir()), os.MkdirAll(e.dataDir(), 0o700))
}

// hidePhase lets a node show a phase that no version of Talos has, until the event comes again with `off: true`.
func hidePhase(_ *Farm, m *instance, e hardware.NodeEvent) error {
	m.mu.Lock()
	m.quirks.UnknownPhase = !off(e)
	n := m.node
	m.mu.Unlock()
	if n != nil {
		n.etcd.membership.publish()
	}
	return nil
}
