package talos

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"

	"bastide/internal/outcome/transfer"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// slowMachine has streams that pause before each message. Its files have 40 messages.
type slowMachine struct {
	machine.MachineServiceClient
	pause time.Duration
}

func (m slowMachine) EtcdRecover(ctx context.Context, _ ...grpc.CallOption) (machine.MachineService_EtcdRecoverClient, error) {
	return &slowStream{pause: m.pause, ended: ctx.Done()}, nil
}

func (m slowMachine) EtcdSnapshot(
	ctx context.Context, _ *machine.EtcdSnapshotRequest, _ ...grpc.CallOption,
) (machine.MachineService_EtcdSnapshotClient, error) {
	return &slowStream{pause: m.pause, ended: ctx.Done()}, nil
}

func (m slowMachine) Read(ctx context.Context, _ *machine.ReadRequest, _ ...grpc.CallOption) (machine.MachineService_ReadClient, error) {
	return &slowStream{pause: m.pause, ended: ctx.Done()}, nil
}

type slowStream struct {
	grpc.ClientStream
	pause    time.Duration
	ended    <-chan struct{}
	received int
}

func (s *slowStream) wait() error {
	select {
	case <-time.After(s.pause):
		return nil
	case <-s.ended:
		return context.Canceled
	}
}

func (s *slowStream) Send(*common.Data) error { return s.wait() }

func (s *slowStream) CloseAndRecv() (*machine.EtcdRecoverResponse, error) {
	return &machine.EtcdRecoverResponse{}, s.wait()
}

func (s *slowStream) Recv() (*common.Data, error) {
	if s.received == 40 {
		return nil, io.EOF
	}
	s.received++
	return &common.Data{Bytes: []byte{1}}, s.wait()
}

func TestASnapshotFailsOnlyWhenItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for pause, fails := range map[time.Duration]bool{50 * time.Second: false, time.Hour: true} {
			s := &reach.Session{Machine: slowMachine{pause: pause}, Limits: reach.Limits{Send: time.Minute}, Clean: func(err error) error { return err }}
			file, err := etcd.StartDownload(t.Context(), s, etcd.MemberDatabase)
			if err != nil {
				t.Fatal(err)
			}
			_, err = io.Copy(io.Discard, file)
			for name, err := range map[string]error{
				"from the disk": errors.Join(err, file.Close()),
				"from etcd":     etcd.WriteSnapshot(t.Context(), s, io.Discard),
				"to etcd":       upload(t.Context(), s, &Recovery{Database: func() io.Reader { return bytes.NewReader(make([]byte, 1<<20)) }}),
			} {
				if (err != nil) != fails || transfer.Stalled(err) != fails {
					t.Errorf("%s, with pauses of %s: %v", name, pause, err)
				}
			}
		}
	})
}
