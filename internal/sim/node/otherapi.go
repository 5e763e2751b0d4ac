package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/siderolabs/talos/pkg/machinery/api/cluster"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/api/storage"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

type storageAPI struct {
	storage.UnimplementedStorageServiceServer
	node *node
}

func (a *storageAPI) Disks(context.Context, *emptypb.Empty) (*storage.DisksResponse, error) {
	out := &storage.Disks{}
	for _, d := range a.node.disks {
		out.Disks = append(out.Disks, &storage.Disk{
			Size: uint64(d.vol.SizeBytes), DeviceName: d.dev, Name: d.id, Serial: d.vol.ID, Type: storage.Disk_HDD,
			BusPath: "/virtio-" + d.id, SystemDisk: d.boot, Subsystem: "/sys/class/block",
		})
	}
	return &storage.DisksResponse{Messages: []*storage.Disks{out}}, nil
}

type clusterAPI struct {
	cluster.UnimplementedClusterServiceServer
	node *node
}

// HealthCheck checks the cluster from this node until it is healthy or the request's time
// is over. It checks services, readiness, and that all etcd members are voters.
func (a *clusterAPI) HealthCheck(in *cluster.HealthCheckRequest, s grpc.ServerStreamingServer[cluster.HealthCheckProgress]) error {
	n := a.node
	if err := n.controlPlaneOnly("cluster health check"); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.Context(), in.WaitTimeout.AsDuration())
	defer cancel()
	say := func(format string, args ...any) error {
		return s.Send(&cluster.HealthCheckProgress{Message: fmt.Sprintf(format, args...)})
	}
	info := in.GetClusterInfo()
	if err := say("discovered nodes: %q", slices.Concat(info.GetControlPlaneNodes(), info.GetWorkerNodes())); err != nil {
		return err
	}
	for _, check := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"etcd to be healthy", n.checkEtcd}, {"all nodes to finish boot sequence", n.checkBooted},
	} {
		last := ""
		for {
			err := check.do(ctx)
			line := "waiting for " + check.name + ": OK"
			if err != nil {
				line = "waiting for " + check.name + ": " + err.Error()
			}
			if line != last {
				last = line
				if err := say("%s", line); err != nil {
					return err
				}
			}
			if err == nil {
				break
			}
			if n.pause(ctx, 5*time.Second) != nil {
				return status.Error(codes.DeadlineExceeded, "context deadline exceeded")
			}
		}
	}
	return nil
}

func (n *node) checkEtcd(ctx context.Context) error {
	if !n.etcdHealthy() {
		return fmt.Errorf("service %q not healthy", "etcd")
	}
	c, err := n.etcdCluster(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	list, err := c.MemberList(ctx)
	if err != nil {
		return err
	}
	for _, m := range list.Members {
		if m.IsLearner || m.Name == "" {
			return fmt.Errorf("etcd member %016x is not a voter", m.ID)
		}
	}
	return nil
}

func (n *node) checkBooted(context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.booted {
		return fmt.Errorf("the node has not finished its boot sequence")
	}
	return nil
}

type imageAPI struct {
	machine.UnimplementedImageServiceServer
	node *node
}

// Pull pulls an image, which takes time and needs the internet. It reports at once if no
// registry has it.
func (a *imageAPI) Pull(in *machine.ImageServicePullRequest, s grpc.ServerStreamingServer[machine.ImageServicePullResponse]) error {
	if err := a.node.fetch(s.Context(), in.ImageRef); err != nil {
		return pullError(err)
	}
	return s.Send(&machine.ImageServicePullResponse{Response: &machine.ImageServicePullResponse_Name{Name: in.ImageRef}})
}

func pullError(err error) error {
	if errors.Is(err, errNoImage) {
		return status.Errorf(codes.NotFound, "error pulling image: %s", err)
	}
	return status.Error(codes.Unavailable, err.Error())
}

// ImagePull is the old form of Pull, which talosctl upgrade-k8s uses.
func (a *talosAPI) ImagePull(ctx context.Context, in *machine.ImagePullRequest) (*machine.ImagePullResponse, error) {
	if laterThanLibrary(a.node.version()) { // talosctl 1.15 has dropped the call, and nodes may follow
		return nil, status.Error(codes.Unimplemented, "method ImagePull not implemented")
	}
	if err := a.node.fetch(ctx, in.Reference); err != nil {
		return nil, pullError(err)
	}
	return &machine.ImagePullResponse{Messages: []*machine.ImagePull{{}}}, nil
}

// Upgrade is the old call that does everything: it checks etcd, installs and reboots.
func (a *talosAPI) Upgrade(ctx context.Context, in *machine.UpgradeRequest) (*machine.UpgradeResponse, error) {
	n := a.node
	if n.isControlPlane() && !in.Force && !in.Preserve {
		c, err := n.etcdCluster(ctx)
		if err != nil {
			return nil, fmt.Errorf("failed to create etcd client: %w", err)
		}
		defer c.Close()
		list, err := c.MemberList(ctx)
		if err != nil {
			return nil, err
		}
		if len(list.Members) == 2 {
			return nil, fmt.Errorf("error validating etcd for upgrade: etcd member count(%d) is insufficient to maintain quorum if upgrade commences", 2)
		}
	}
	actor := uuid.NewString()
	n.spawn(func() {
		if !n.claim("upgrade", actor) {
			return
		}
		n.setStage(runtime.MachineStageUpgrading)
		n.stopServices(actor)
		if err := n.writeBootEntry(in.Image); err != nil {
			n.console.printf("upgrade failed: %v", err)
		}
		n.end(errRebooting)
	})
	return &machine.UpgradeResponse{Messages: []*machine.Upgrade{{Ack: "Upgrade request received", ActorId: actor}}}, nil
}
