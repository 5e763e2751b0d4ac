package etcd

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/talos/reach"
)

// teller is a node that answers with whatever it was given.
type teller struct {
	machine.MachineServiceClient
	services *machine.ServiceListResponse
	status   *machine.EtcdStatusResponse
	members  *machine.EtcdMemberListResponse
	alarms   *machine.EtcdAlarmListResponse
	version  *machine.VersionResponse
	files    *machine.FileInfo
}

func (a *teller) ServiceList(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.ServiceListResponse, error) {
	return a.services, nil
}
func (a *teller) EtcdStatus(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.EtcdStatusResponse, error) {
	return a.status, nil
}
func (a *teller) EtcdMemberList(context.Context, *machine.EtcdMemberListRequest, ...grpc.CallOption) (*machine.EtcdMemberListResponse, error) {
	return a.members, nil
}
func (a *teller) EtcdAlarmList(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.EtcdAlarmListResponse, error) {
	return a.alarms, nil
}
func (a *teller) Version(context.Context, *emptypb.Empty, ...grpc.CallOption) (*machine.VersionResponse, error) {
	return a.version, nil
}
func (a *teller) List(context.Context, *machine.ListRequest, ...grpc.CallOption) (machine.MachineService_ListClient, error) {
	return &listing{next: a.files}, nil
}

type listing struct {
	grpc.ClientStream
	next *machine.FileInfo
}

func (l *listing) Recv() (*machine.FileInfo, error) {
	if l.next == nil {
		return nil, io.EOF
	}
	out := l.next
	l.next = nil
	return out, nil
}

// FuzzNodeAnswers: whatever a node answers, in the protocol's own bytes, reading
// it does not panic, and what is read never makes a Bootstrap safe that is not.
func FuzzNodeAnswers(f *testing.F) {
	wire := func(m proto.Message) []byte {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		return b
	}
	etcd := func(state string) []byte {
		return wire(&machine.ServiceListResponse{Messages: []*machine.ServiceList{{Services: []*machine.ServiceInfo{{Id: "etcd", State: state}}}}})
	}
	member := wire(&machine.EtcdMemberListResponse{Messages: []*machine.EtcdMembers{{Members: []*machine.EtcdMember{{Id: 7, Hostname: "staging-cp-1"},
		{Hostname: ""}, {Id: 7}}}}})
	status := wire(&machine.EtcdStatusResponse{Messages: []*machine.EtcdStatus{{MemberStatus: &machine.EtcdMemberStatus{MemberId: 7, Leader: 7}}, {}}})
	alarm := wire(&machine.EtcdAlarmListResponse{Messages: []*machine.EtcdAlarm{{MemberAlarms: []*machine.EtcdMemberAlarm{{MemberId: 7, Alarm: 99}}}}})
	f.Add([]byte{}, []byte{}, []byte{}, []byte{}, []byte{}, []byte{})
	f.Add(etcd("Running"), status, member, alarm, wire(&machine.VersionResponse{Messages: []*machine.Version{{}}}), []byte{})
	f.Add(etcd("Running"), []byte{}, []byte{}, []byte{}, wire(&machine.VersionResponse{}), []byte{})
	f.Add(etcd("Running"), wire(&machine.EtcdStatusResponse{Messages: []*machine.EtcdStatus{{}}}), member, []byte{}, []byte{}, []byte{})
	f.Add(etcd("Preparing"), []byte{}, []byte{}, []byte{}, []byte{}, wire(&machine.FileInfo{RelativeName: "member"}))
	f.Add(etcd("Preparing"), []byte{}, []byte{}, []byte{}, []byte{}, wire(&machine.FileInfo{Error: "no such file"}))
	f.Add(wire(&machine.ServiceListResponse{Messages: []*machine.ServiceList{{Services: []*machine.ServiceInfo{{Id: "etcd",
		Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{}}}}}}}}), status, member, alarm, []byte{}, []byte{})
	f.Fuzz(func(t *testing.T, services, status, members, alarms, version, files []byte) {
		a := &teller{services: &machine.ServiceListResponse{}, status: &machine.EtcdStatusResponse{}, members: &machine.EtcdMemberListResponse{},
			alarms:  &machine.EtcdAlarmListResponse{},
			version: &machine.VersionResponse{}, files: &machine.FileInfo{}}
		for text, m := range map[*[]byte]proto.Message{&services: a.services, &status: a.status, &members: a.members, &alarms: a.alarms,
			&version: a.version, &files: a.files} {
			if proto.Unmarshal(*text, m) != nil {
				return // the library refuses it before anything is read
			}
		}
		if len(files) == 0 {
			a.files = nil
		}
		s := &reach.Session{Machine: a, Limits: reach.Limits{Call: time.Minute}, Clean: func(err error) error { return err }}
		node := Node{Node: "staging-cp-1"}
		readNode(t.Context(), s, &node)
		if v, err := s.Version(t.Context()); err == nil && v == "" && len(a.version.GetMessages()) == 0 {
			t.Fatal("an answer without a version was taken for one")
		}
		h := Health{Nodes: []Node{node, {Node: "staging-cp-2", MemberID: 1, Members: []Member{{ID: 1, Name: "staging-cp-2"}}}}}
		h.Members, h.Split = Membership(h.Nodes, nil)
		_ = h.Describe()
		_ = h.Voters()
		_ = h.Assumed()
		if node.Empty && (len(node.Members) > 0 || node.MemberID != 0 ||
			!slices.ContainsFunc([]string{"Preparing", "Waiting", "Initialized"}, func(w string) bool { return strings.HasPrefix(node.Service, w) })) {
			t.Fatalf("taken for a node that never had an etcd: %+v", node)
		}
		if node.Empty && a.files.GetRelativeName() != "" && a.files.GetRelativeName() != "." {
			t.Fatalf("its data directory holds %q and it is taken for empty", a.files.GetRelativeName())
		}
		for _, m := range h.Members {
			if m.Healthy && m.ID == 0 {
				t.Fatalf("a member without an ID counts as healthy: %+v", m)
			}
		}
	})
}
