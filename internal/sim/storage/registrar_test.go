package storage

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"

	"bastide/internal/sim/container"
)

func TestAKubeletFindsTheDriverAfterAPowerLoss(t *testing.T) {
	t.Chdir(t.TempDir()) // the path of a socket has to be short
	const offered = driver + "-reg.sock"
	must(t, os.WriteFile("csi.sock", nil, 0o600), os.WriteFile(offered, nil, 0o600))
	process := func(args ...string) container.Process { return container.Process{Args: args, Log: func(string) {}} }
	dial := func(socket string) *grpc.ClientConn {
		conn, err := grpc.NewClient("unix:"+socket, grpc.WithTransportCredentials(insecure.NewCredentials()))
		must(t, err)
		t.Cleanup(func() { must(t, conn.Close()) })
		return conn
	}
	var programs sync.WaitGroup
	t.Cleanup(programs.Wait)
	ctx, end := context.WithCancelCause(t.Context())
	programs.Go(func() {
		end(ServeNode(ctx, process("--endpoint=unix:csi.sock"), container.Driver{Name: driver, Node: "fr-par-1/s"}))
	})
	programs.Go(func() {
		end(RunRegistrar(ctx, process("--csi-address=csi.sock", "--kubelet-registration-path=./csi.sock", "--plugin-registration-path=.")))
	})

	kubelet := registration.NewRegistrationClient(dial(offered))
	plugin, err := kubelet.GetInfo(ctx, &registration.InfoRequest{}, grpc.WaitForReady(true))
	must(t, err, context.Cause(ctx))
	node, err := csi.NewNodeClient(dial(plugin.GetEndpoint())).NodeGetInfo(ctx, &csi.NodeGetInfoRequest{})
	if plugin.GetName() != driver || node.GetNodeId() != "fr-par-1/s" {
		t.Fatalf("the kubelet finds %v and %v (%v)", plugin, node, err)
	}
	_, _ = kubelet.NotifyRegistrationStatus(ctx, &registration.RegistrationStatus{Error: "no such node"}) // it may end first
	<-ctx.Done()
	if err := context.Cause(ctx); !strings.Contains(fmt.Sprint(err), "no such node") {
		t.Errorf("the registrar ended with %v", err)
	}
}
