package model

import (
	"context"
	"errors"
	"io"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// These are the calls of Talos's API that concern etcd.

const memberID = 1

func (n *node) Bootstrap(_ context.Context, in *machine.BootstrapRequest) (_ *machine.BootstrapResponse, err error) {
	c := n.cluster
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	switch {
	case c.etcd != nil:
		err = status.Error(codes.AlreadyExists, "etcd data directory is not empty")
	case in.RecoverEtcd:
		c.etcd, err = loadEtcd(c.dir, n.uploaded)
	default:
		c.etcd = newEtcd()
	}
	return &machine.BootstrapResponse{}, err
}

func (n *node) Reset(context.Context, *machine.ResetRequest) (*machine.ResetResponse, error) {
	n.cluster.Reboot(n.now().Machine)
	n.wipeEtcd()
	return &machine.ResetResponse{}, nil
}

// LoseEtcd deletes the data of etcd, and leaves its node running.
func (c *Cluster) LoseEtcd() {
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	c.etcd = nil
}

// wipeEtcd does nothing on a worker.
func (n *node) wipeEtcd() {
	if n.now().apiCertificate == nil {
		return
	}

	c := n.cluster
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	c.etcd = nil
	n.uploaded = nil
}

func (n *node) EtcdRecover(stream machine.MachineService_EtcdRecoverServer) error {
	var file []byte
	part, err := stream.Recv()
	for ; err == nil; part, err = stream.Recv() {
		file = append(file, part.Bytes...)
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	n.cluster.etcdMu.Lock()
	n.uploaded = file
	n.cluster.etcdMu.Unlock()
	return stream.SendAndClose(&machine.EtcdRecoverResponse{})
}

func (n *node) EtcdSnapshot(_ *machine.EtcdSnapshotRequest, stream machine.MachineService_EtcdSnapshotServer) error {
	var file []byte
	err := n.cluster.withEtcd(stream.Context(), func(e *etcd) (err error) {
		file, err = e.save(n.cluster.dir, n.now().Name)
		return err
	})
	if err != nil {
		return err
	}
	return stream.Send(&common.Data{Bytes: file})
}

func (n *node) unavailable() error {
	if n.cluster.hasData() {
		return nil
	}
	return status.Error(codes.Unavailable, errNoEtcd.Error())
}

func (n *node) EtcdMemberList(
	context.Context, *machine.EtcdMemberListRequest,
) (*machine.EtcdMemberListResponse, error) {
	m := n.now()
	members := []*machine.EtcdMember{
		{Id: memberID, Hostname: m.Name, PeerUrls: []string{"https://" + m.address().String() + ":2380"}}}
	return &machine.EtcdMemberListResponse{Messages: []*machine.EtcdMembers{{Members: members}}}, n.unavailable()
}

func (n *node) EtcdStatus(context.Context, *emptypb.Empty) (*machine.EtcdStatusResponse, error) {
	member := &machine.EtcdMemberStatus{MemberId: memberID, Leader: memberID, DbSize: 1 << 20, DbSizeInUse: 1 << 20}
	return &machine.EtcdStatusResponse{Messages: []*machine.EtcdStatus{{MemberStatus: member}}}, n.unavailable()
}

func (n *node) EtcdAlarmList(context.Context, *emptypb.Empty) (*machine.EtcdAlarmListResponse, error) {
	return &machine.EtcdAlarmListResponse{Messages: []*machine.EtcdAlarm{{}}}, n.unavailable()
}

func (n *node) List(_ *machine.ListRequest, stream machine.MachineService_ListServer) error {
	if !n.cluster.hasData() {
		return errors.New("lstat /var/lib/etcd: no such file or directory")
	}
	return stream.Send(&machine.FileInfo{RelativeName: "member", IsDir: true})
}
