package talos

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/talos/etcd"
	"bastide/internal/talos/snapshot"
)

// fakeData is what a node has of etcd's database.
type fakeData struct {
	served, onDisk string
	unmounted      bool
}

func (n *fakeNode) sendDatabase(stream machine.MachineService_ReadServer) error {
	if n.data.onDisk == "" {
		return status.Error(codes.NotFound, "no such file or directory")
	}
	return stream.Send(&common.Data{Bytes: []byte(n.data.onDisk)})
}

func (n *fakeNode) EtcdSnapshot(_ *machine.EtcdSnapshotRequest, stream machine.MachineService_EtcdSnapshotServer) error {
	return stream.Send(&common.Data{Bytes: []byte(n.data.served)})
}

func (n *fakeNode) Mounts(context.Context, *emptypb.Empty) (*machine.MountsResponse, error) {
	mounts := &machine.Mounts{}
	if !n.data.unmounted {
		mounts.Stats = []*machine.MountStat{{MountedOn: "/var"}}
	}
	return &machine.MountsResponse{Messages: []*machine.Mounts{mounts}}, nil
}

func TestMemberData(t *testing.T) {
	t.Parallel()
	served := strings.Repeat("s", 1024+32)
	onDisk := strings.Repeat("d", 512)
	s := newScene(t).up()
	s.cluster.Reach.Limits.Call, s.cluster.Reach.Limits.Send = time.Hour, time.Hour
	const node = "staging-cp-3"
	cluster := s.farm.node(node).cluster
	for _, test := range []struct {
		name, state  string
		data         fakeData
		noFiles      bool
		want, reason string
	}{
		{name: "it serves", state: "Running", data: fakeData{served: served, onDisk: onDisk}, want: served},
		{name: "it stops in the middle", state: "Running", data: fakeData{served: served[:1024], onDisk: onDisk}, want: onDisk},
		{name: "it does not start", state: "Failed", data: fakeData{onDisk: onDisk}, want: onDisk},
		{name: "only the log is left", state: "Waiting", reason: "has files, but no database"},
		{name: "the disk is not mounted", state: "Waiting", data: fakeData{unmounted: true}, noFiles: true, reason: "/var is not mounted"},
		{name: "it has left", state: "Finished", noFiles: true, reason: etcd.ErrNoData.Error()},
	} {
		s.farm.with(node, func(n *fakeNode) {
			n.etcd = test.state
			n.data = test.data
			n.cluster = cluster
			if test.noFiles {
				n.cluster = ""
			}
		})
		f, err := snapshot.Scratch()
		if err != nil {
			t.Fatal(err)
		}
		fromDisk, err := s.cluster.Etcd().MemberData(t.Context(), node, f)
		got, _ := io.ReadAll(io.NewSectionReader(f, 0, 1<<20))
		_ = f.Close()
		switch {
		case test.reason == "" && (err != nil || string(got) != test.want || fromDisk != (test.want == onDisk)):
			t.Errorf("%s: %d bytes, from the disk: %t, %v", test.name, len(got), fromDisk, err)
		case test.reason != "" &&
			(err == nil || !strings.Contains(err.Error(), test.reason) || errors.Is(err, etcd.ErrNoData) != (test.reason == etcd.ErrNoData.Error())):
			t.Errorf("%s: %v, want %q", test.name, err, test.reason)
		}
	}
}
