package talos

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// fakeEtcd is a cluster by its members.
type fakeEtcd struct {
	members []*fakeNode
	added   []*machine.EtcdMember // and not started
	old     []*machine.EtcdMember // of nodes that are gone; listed first
	data    map[string]string     // the mark of a restore
}

func (n *fakeNode) Bootstrap(_ context.Context, in *machine.BootstrapRequest) (*machine.BootstrapResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("Bootstrap")
	if n.cluster != "" {
		return nil, status.Error(codes.AlreadyExists, "etcd data directory is not empty")
	}
	n.join(n.name)
	if in.RecoverEtcd {
		n.farm.clusters[n.name].data = map[string]string{MarkSnapshot: n.uploaded, MarkToken: n.uploaded}
	}
	return &machine.BootstrapResponse{}, nil
}

// EtcdRecover keeps the uploaded text.
func (n *fakeNode) EtcdRecover(stream machine.MachineService_EtcdRecoverServer) error {
	var text []byte
	for {
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		text = append(text, part.Bytes...)
	}
	n.farm.mu.Lock()
	n.did("EtcdRecover")
	n.uploaded = string(text)
	n.farm.mu.Unlock()
	if n.after != nil {
		if err := n.after(n, "EtcdRecover"); err != nil {
			return err
		}
	}
	return stream.SendAndClose(&machine.EtcdRecoverResponse{})
}

// Reset deletes etcd's data and reboots. Until then the node still answers.
func (n *fakeNode) Reset(_ context.Context, in *machine.ResetRequest) (*machine.ResetResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	if in.Graceful || !in.Reboot || len(in.SystemPartitionsToWipe) != 1 || in.SystemPartitionsToWipe[0].Label != "EPHEMERAL" {
		return nil, status.Error(codes.InvalidArgument, "this would delete more than etcd's data, or wait for a quorum")
	}
	n.did("Reset")
	n.leave()
	n.boot++
	return &machine.ResetResponse{}, nil
}

// join makes a node a voter of the cluster that is named after its first member.
func (n *fakeNode) join(cluster string) {
	f := n.farm
	if f.clusters[cluster] == nil {
		f.clusters[cluster] = &fakeEtcd{}
	}
	n.cluster, n.etcd, n.stage, n.joined = cluster, "Running", runtime.MachineStageRunning, time.Now()
	f.clusters[cluster].members = append(f.clusters[cluster].members, n)
}

// leave makes a node forget its etcd, as a reboot that loses it does.
func (n *fakeNode) leave() {
	if c := n.farm.clusters[n.cluster]; c != nil {
		if c.members = slices.DeleteFunc(c.members, func(m *fakeNode) bool { return m == n }); len(c.members) == 0 {
			delete(n.farm.clusters, n.cluster)
		}
	}
	n.cluster, n.etcd, n.learner = "", "Preparing", false
}

// live lets the others join, one learner at a time, as they are looked at.
func (n *fakeNode) live() {
	if n.etcd != "Preparing" && !n.learner || n.stuck {
		return
	}
	if n.learner {
		if n.learnFor > 0 {
			n.learnFor--
		} else if n.learnFor == 0 {
			n.learner = false
		}
		return
	}
	for name, c := range n.farm.clusters {
		if slices.ContainsFunc(c.members, func(m *fakeNode) bool { return m.learner }) {
			return
		}
		n.join(name)
		n.learner = true
		return
	}
}

func (n *fakeNode) etcdName() string {
	if n.nameless {
		return ""
	}
	return n.name
}

func (n *fakeNode) ServiceList(context.Context, *emptypb.Empty) (*machine.ServiceListResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.live()
	list := &machine.ServiceList{}
	if n.etcd != "" && (n.membership == nil || n.etcd != "Preparing") {
		list.Services = append(list.Services, &machine.ServiceInfo{Id: "etcd", State: n.etcd, Health: &machine.ServiceHealth{Healthy: n.etcd == "Running"},
			Events: &machine.ServiceEvents{Events: []*machine.ServiceEvent{{Msg: cmp.Or(n.message, "Running pre state"), State: n.etcd}}}})
	}
	return &machine.ServiceListResponse{Messages: []*machine.ServiceList{list}}, nil
}

func (n *fakeNode) EtcdMemberList(context.Context, *machine.EtcdMemberListRequest) (*machine.EtcdMemberListResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	if n.etcd != "Running" || n.learner {
		return nil, status.Error(codes.Unavailable, "etcdserver: rpc not supported for learner")
	}
	out := &machine.EtcdMembers{Members: slices.Clone(f.clusters[n.cluster].old)}
	members := f.clusters[n.cluster].members
	if n.sees > 0 {
		members = members[:n.sees]
	}
	for _, m := range members {
		out.Members = append(out.Members, &machine.EtcdMember{Id: m.id, Hostname: m.etcdName(), PeerUrls: []string{"https://" + m.address.String() + ":2380"}, IsLearner: m.learner})
	}
	out.Members = append(out.Members, f.clusters[n.cluster].added...)
	return &machine.EtcdMemberListResponse{Messages: []*machine.EtcdMembers{out}}, nil
}

func (n *fakeNode) EtcdStatus(context.Context, *emptypb.Empty) (*machine.EtcdStatusResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	if n.etcd != "Running" {
		return nil, status.Error(codes.Unavailable, "connection refused")
	}
	st := &machine.EtcdMemberStatus{MemberId: n.id, Leader: f.clusters[n.cluster].members[0].id, IsLearner: n.learner, DbSize: cmp.Or(n.size, 4096), DbSizeInUse: n.inUse}
	if n.leaderless {
		st.Leader = 0
	}
	if n.sick != "" {
		st.Errors = []string{n.sick}
	}
	st.Errors = append(st.Errors, f.alarmTexts()...)
	return &machine.EtcdStatusResponse{Messages: []*machine.EtcdStatus{{MemberStatus: st}}}, nil
}

// EtcdLeaveCluster also stops etcd, which only a reboot starts again.
func (n *fakeNode) EtcdLeaveCluster(context.Context, *machine.EtcdLeaveClusterRequest) (*machine.EtcdLeaveClusterResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("EtcdLeaveCluster")
	n.leave()
	n.etcd = "Finished"
	return &machine.EtcdLeaveClusterResponse{}, nil
}

// Reboot starts etcd again, which then joins.
func (n *fakeNode) Reboot(context.Context, *machine.RebootRequest) (*machine.RebootResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("Reboot")
	n.boot++
	if n.etcd == "Finished" {
		n.etcd = "Preparing"
	}
	return &machine.RebootResponse{}, nil
}

func (n *fakeNode) EtcdRemoveMemberByID(_ context.Context, in *machine.EtcdRemoveMemberByIDRequest) (*machine.EtcdRemoveMemberByIDResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("EtcdRemoveMemberByID %x", in.MemberId)
	c := f.clusters[n.cluster]
	c.members = slices.DeleteFunc(c.members, func(m *fakeNode) bool { return m.id == in.MemberId })
	c.old = slices.DeleteFunc(c.old, func(m *machine.EtcdMember) bool { return m.Id == in.MemberId })
	return &machine.EtcdRemoveMemberByIDResponse{}, nil
}

func (n *fakeNode) EtcdForfeitLeadership(context.Context, *machine.EtcdForfeitLeadershipRequest) (*machine.EtcdForfeitLeadershipResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	n.did("EtcdForfeitLeadership")
	return &machine.EtcdForfeitLeadershipResponse{}, nil
}

func (n *fakeNode) List(_ *machine.ListRequest, stream machine.MachineService_ListServer) error {
	n.farm.mu.Lock()
	data, joined := n.cluster != "", n.joined
	n.farm.mu.Unlock()
	if !data {
		return errors.New("lstat /var/lib/etcd: no such file or directory")
	}
	return stream.Send(&machine.FileInfo{RelativeName: "member/snap/1.snap", Modified: joined.Unix()})
}
