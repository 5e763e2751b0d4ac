package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/sim/container"
	"bastide/internal/sim/hardware"
)

// mounter changes the mounts of a node.
type mounter interface {
	bind(source, target string, readOnly bool) error
	unmount(target string) error
	mounted(target string) bool
}

// nodeService answers a real kubelet as the driver's pkg/driver/node.go does, with folders in place of devices.
// Like that, it remembers nothing, and never asks which volume is mounted at a path.
type nodeService struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedNodeServer

	driver  container.Driver
	devices string
	mounts  mounter
	log     func(line string)
}

// ServeNode serves a real kubelet at the endpoint that the driver's arguments name, until the context ends.
func ServeNode(ctx context.Context, p container.Process, d container.Driver) error {
	o, err := parseOptions(p.Args)
	if err != nil {
		return err
	}
	n := &nodeService{driver: d, devices: hardware.DeviceFolder, mounts: kernel{}, log: p.Log}
	server := grpc.NewServer()
	csi.RegisterIdentityServer(server, n)
	csi.RegisterNodeServer(server, n)
	return serve(ctx, server, socketPath(o.endpoint))
}

// GetPluginInfo names the driver to its registrar.
func (n *nodeService) GetPluginInfo(context.Context, *csi.GetPluginInfoRequest) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: n.driver.Name, VendorVersion: "simulated"}, nil
}

// NodeGetInfo names the server.
func (n *nodeService) NodeGetInfo(context.Context, *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: n.driver.Node, MaxVolumesPerNode: int64(n.driver.Limit),
		AccessibleTopology: &csi.Topology{Segments: n.driver.Topology}}, nil
}

// NodeGetCapabilities leaves out statistics and expansion, because a folder has no size.
func (*nodeService) NodeGetCapabilities(
	context.Context, *csi.NodeGetCapabilitiesRequest,
) (*csi.NodeGetCapabilitiesResponse, error) {
	out := &csi.NodeGetCapabilitiesResponse{}
	for _, kind := range []csi.NodeServiceCapability_RPC_Type{
		csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME, csi.NodeServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER,
	} {
		out.Capabilities = append(out.Capabilities, &csi.NodeServiceCapability{
			Type: &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: kind}}})
	}
	return out, nil
}

// NodeStageVolume mounts a volume once for the node.
func (n *nodeService) NodeStageVolume(
	_ context.Context, r *csi.NodeStageVolumeRequest,
) (*csi.NodeStageVolumeResponse, error) {
	device, err := n.attachedDevice(r.GetPublishContext(), r.GetVolumeCapability())
	if err == nil {
		err = n.mount(device, r.GetStagingTargetPath(), false)
	}
	return &csi.NodeStageVolumeResponse{}, n.answer("NodeStageVolume", r.GetStagingTargetPath(), r.GetVolumeId(), err)
}

// NodePublishVolume gives a pod whatever is at the staging path.
func (n *nodeService) NodePublishVolume(
	_ context.Context, r *csi.NodePublishVolumeRequest,
) (*csi.NodePublishVolumeResponse, error) {
	_, err := n.attachedDevice(r.GetPublishContext(), r.GetVolumeCapability())
	if err == nil {
		err = n.mount(r.GetStagingTargetPath(), r.GetTargetPath(), r.GetReadonly())
	}
	return &csi.NodePublishVolumeResponse{}, n.answer("NodePublishVolume", r.GetTargetPath(), r.GetVolumeId(), err)
}

// NodeUnpublishVolume unmounts a pod's path, even if another volume is there.
func (n *nodeService) NodeUnpublishVolume(
	_ context.Context, r *csi.NodeUnpublishVolumeRequest,
) (*csi.NodeUnpublishVolumeResponse, error) {
	err := n.unmount(r.GetTargetPath())
	return &csi.NodeUnpublishVolumeResponse{}, n.answer("NodeUnpublishVolume", r.GetTargetPath(), r.GetVolumeId(), err)
}

// NodeUnstageVolume fails for a volume that is already detached, however often the kubelet asks.
func (n *nodeService) NodeUnstageVolume(
	_ context.Context, r *csi.NodeUnstageVolumeRequest,
) (*csi.NodeUnstageVolumeResponse, error) {
	target := r.GetStagingTargetPath()
	err := cmp.Or(exists(n.device(path.Base(r.GetVolumeId()))), exists(target))
	if err == nil && n.mounts.mounted(target) {
		err = n.unmount(target)
	}
	return &csi.NodeUnstageVolumeResponse{}, n.answer("NodeUnstageVolume", target, r.GetVolumeId(), err)
}

// answer logs a call, and gives its error a code.
func (n *nodeService) answer(call, target, handle string, err error) error {
	if status.Code(err) == codes.Unknown {
		err = status.Error(codes.Internal, err.Error())
	}
	n.log(fmt.Sprintf("%s %s of %s: %s", call, target, handle, status.Code(err)))
	return err
}

func (n *nodeService) device(volume string) string {
	return filepath.Join(n.devices, hardware.DevicePrefix+volume)
}

// attachedDevice is the device that the VolumeAttachment names. The volume's handle has no part in that.
func (n *nodeService) attachedDevice(attachment map[string]string, use *csi.VolumeCapability) (string, error) {
	if use.GetMount() == nil {
		return "", status.Error(codes.InvalidArgument, "the simulated region has only volumes with a file system")
	}
	if attachment[volumeIDKey] == "" || attachment[volumeNameKey] == "" {
		return "", status.Error(codes.InvalidArgument, "the publish context lacks the volume's ID or name")
	}
	device := n.device(attachment[volumeIDKey])
	return device, exists(device)
}

func exists(file string) error {
	_, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return status.Errorf(codes.NotFound, "the node has no %s", file)
	}
	return err
}

func (n *nodeService) mount(source, target string, readOnly bool) error {
	if n.mounts.mounted(target) {
		return nil
	}
	if err := os.MkdirAll(target, 0o755); err != nil {
		return err
	}
	return n.mounts.bind(source, target, readOnly)
}

// unmount also removes the mount point, but never a file in it.
func (n *nodeService) unmount(target string) error {
	if n.mounts.mounted(target) {
		if err := n.mounts.unmount(target); err != nil {
			return err
		}
	}
	if err := os.Remove(target); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
