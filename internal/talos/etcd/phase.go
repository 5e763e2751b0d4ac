package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protowire"

	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Phase is how far Talos has come with etcd on one node.
type Phase int

const (
	Unknown  Phase = iota // bastide does not understand the node, or has not asked it
	Booting               // Talos has not begun, so etcd's disk may not be mounted
	Waiting               // the service waits for what it needs, or for its next try
	Joining               // the disk is mounted; without data there, the node can join or be bootstrapped
	Decided               // the node has a member, or is about to, and its process does not run
	Running               // the process runs
	Changing              // the process stops, or Talos removes the member
	Failed                // etcd did not start, and Talos does not try again in this boot
	Left                  // it was stopped, as after it left a cluster
)

// State is what a node says of its etcd without asking etcd itself.
type State struct {
	Phase   Phase
	Healthy bool   // by Talos's health check
	Text    string // in the node's words
}

// ReadState reads the phase of etcd on a node. A process that runs needs no further question.
func ReadState(ctx context.Context, s *reach.Session) (State, error) {
	service, err := s.Service(ctx, "etcd")
	if err != nil || service.State == "Running" {
		return stateOfService(service), err
	}
	return stateByVersion(ctx, s, service)
}

// ReadStateFully is Unknown even for a process that runs, if bastide could not tell that node's phase without it. That
// is the question before a wipe, after which nothing runs.
func ReadStateFully(ctx context.Context, s *reach.Session) (State, error) {
	service, err := s.Service(ctx, "etcd")
	if err != nil {
		return State{}, err
	}
	return stateByVersion(ctx, s, service)
}

// firstWithMembership is the first Talos that lists the service only after a node has been bootstrapped or has joined.
const firstWithMembership = "v1.15.0"

func stateByVersion(ctx context.Context, s *reach.Session, service reach.Service) (State, error) {
	version, err := s.Version(ctx)
	if err != nil {
		return State{}, err
	}
	if config.EarlierMinor(version, firstWithMembership) {
		return stateOfService(service), nil
	}
	spec, err := reach.RawSpec(ctx, s,
		resource.NewMetadata("etcd", "EtcdMembershipStatuses.etcd.talos.dev", "etcd", resource.VersionUndefined))
	switch {
	case state.IsNotFoundError(err), reach.Code(err) == codes.NotFound:
		return State{Phase: Booting, Text: service.String()}, nil
	case reach.Code(err) == codes.PermissionDenied: // also Talos's answer for a type that it does not have
		return State{Text: "in a phase that Talos " + version + " does not tell: " + err.Error()}, nil
	case err != nil:
		return State{}, err
	}
	m, err := decodeMembership(spec)
	if err != nil {
		return State{Text: "in a phase that bastide cannot read: " + err.Error()}, nil
	}
	return m.state(service), nil
}

var servicePhases = map[string]Phase{"": Booting, "Initialized": Waiting, "Starting": Waiting, "Waiting": Waiting,
	"Preparing": Joining, "Running": Running, "Stopping": Changing, "Failed": Failed, "Finished": Left}

func stateOfService(v reach.Service) State {
	return State{Phase: servicePhases[v.State], Healthy: v.Healthy, Text: v.String()}
}

// membership is the resource of Talos 1.15. bastide is built with an older library, which lacks its type.
type membership struct {
	phase             uint64
	memberID, problem string
}

// membershipPhases are in the order of their numbers.
var membershipPhases = []struct {
	name  string
	phase Phase
}{{"preparing", Booting}, {"joining", Joining}, {"learner", Decided}, {"member", Decided}, {"leaving", Changing},
	{"left", Left}}

// snapshotRejected begins the error that Talos reports until the node gets data or reboots.
const snapshotRejected = "failed to recover etcd from the snapshot"

func (m membership) state(service reach.Service) State {
	if m.phase >= uint64(len(membershipPhases)) {
		return State{Text: fmt.Sprintf("in the phase %d, which bastide does not know", m.phase)}
	}
	known := membershipPhases[m.phase]
	out := State{Phase: known.phase, Text: "in the phase " + known.name}
	if m.problem != "" {
		out.Text += " (" + m.problem + ")"
	}
	switch {
	case service.State == "Running":
		return stateOfService(service)
	case out.Phase == Decided && service.State != "":
		out.Text = service.String()
	case out.Phase == Joining && m.memberID != "": // an interrupted learner, which may turn out to be a voter
		out.Phase = Changing
	case out.Phase == Joining && strings.HasPrefix(m.problem, snapshotRejected):
		out.Phase = Failed
	}
	return out
}

func decodeMembership(wire []byte) (m membership, err error) {
	for len(wire) > 0 {
		field, kind, size := protowire.ConsumeField(wire)
		if size < 0 {
			return m, protowire.ParseError(size)
		}
		value := wire[protowire.SizeTag(field):size]
		switch {
		case field == 1 && kind == protowire.VarintType:
			m.phase, _ = protowire.ConsumeVarint(value)
		case field == 2 && kind == protowire.BytesType:
			m.memberID, _ = protowire.ConsumeString(value)
		case field == 3 && kind == protowire.BytesType:
			m.problem, _ = protowire.ConsumeString(value)
		case field <= 3:
			return m, errors.New("its fields have other types")
		}
		wire = wire[size:]
	}
	return m, nil
}
