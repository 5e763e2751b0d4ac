package storage

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"

	"bastide/internal/sim/container"
)

// registrar tells a real kubelet where the driver listens.
type registrar struct {
	registration.UnimplementedRegistrationServer

	driver, endpoint string
	end              context.CancelCauseFunc
}

// RunRegistrar plays csi-node-driver-registrar on a real node. Once the driver answers, it opens a socket in the
// folder that the kubelet watches.
func RunRegistrar(ctx context.Context, p container.Process) error {
	flags := flag.NewFlagSet("registrar", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	address := flags.String("csi-address", "/run/csi/socket", "")
	endpoint := flags.String("kubelet-registration-path", "", "")
	folder := flags.String("plugin-registration-path", "/registration", "")
	flags.Int("v", 0, "")
	if err := flags.Parse(p.Args); err != nil {
		return err
	}
	conn, err := grpc.NewClient("unix:"+socketPath(*address), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	p.Log("waiting for the driver at " + *address)
	info, err := csi.NewIdentityClient(conn).GetPluginInfo(ctx, &csi.GetPluginInfoRequest{}, grpc.WaitForReady(true))
	if err := errors.Join(err, conn.Close()); err != nil {
		return fmt.Errorf("asking the driver for its name: %w", err)
	}
	p.Log("offering " + info.GetName() + " to the kubelet")
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	server := grpc.NewServer()
	registration.RegisterRegistrationServer(server, &registrar{driver: info.GetName(), endpoint: *endpoint, end: end})
	return serve(ctx, server, filepath.Join(*folder, info.GetName()+"-reg.sock"))
}

// GetInfo describes the driver.
func (r *registrar) GetInfo(context.Context, *registration.InfoRequest) (*registration.PluginInfo, error) {
	return &registration.PluginInfo{Type: registration.CSIPlugin, Name: r.driver, Endpoint: r.endpoint,
		SupportedVersions: []string{"1.0.0"}}, nil
}

// NotifyRegistrationStatus ends the program after a refusal, so that its next start tries again.
func (r *registrar) NotifyRegistrationStatus(
	_ context.Context, s *registration.RegistrationStatus,
) (*registration.RegistrationStatusResponse, error) {
	if !s.GetPluginRegistered() {
		r.end(fmt.Errorf("the kubelet has refused the driver: %s", s.GetError()))
	}
	return &registration.RegistrationStatusResponse{}, nil
}
