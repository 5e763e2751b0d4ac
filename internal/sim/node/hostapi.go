package node

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"
)

// talosAPI serves machine.MachineService. Missing methods answer Unimplemented.
type talosAPI struct {
	machine.UnimplementedMachineServiceServer
	node *node
}

// controlPlaneOnly refuses a call that needs a control plane node. In maintenance mode a
// node has the machine type unknown.
func (n *node) controlPlaneOnly(api string) error {
	if !n.isControlPlane() {
		return status.Errorf(codes.Unimplemented, "%s is only available on control plane nodes", api)
	}
	return nil
}

func (a *talosAPI) Version(context.Context, *emptypb.Empty) (*machine.VersionResponse, error) {
	platform := a.node.disks.system().running.platform()
	v := &machine.Version{
		Version:  &machine.VersionInfo{Tag: a.node.version(), Sha: "simulated", GoVersion: "go1.26.1", Os: "linux", Arch: a.node.arch()},
		Platform: &machine.PlatformInfo{Name: platform, Mode: map[bool]string{true: "metal", false: "cloud"}[platform == "metal"]},
	}
	if a.node.configured() {
		v.Features = &machine.FeaturesInfo{Rbac: true}
	}
	return &machine.VersionResponse{Messages: []*machine.Version{v}}, nil
}

func (a *talosAPI) ServiceList(context.Context, *emptypb.Empty) (*machine.ServiceListResponse, error) {
	return a.node.services.response(), nil
}

func (a *talosAPI) Hostname(context.Context, *emptypb.Empty) (*machine.HostnameResponse, error) {
	return &machine.HostnameResponse{Messages: []*machine.Hostname{{Hostname: a.node.hostname()}}}, nil
}

func (a *talosAPI) Memory(context.Context, *emptypb.Empty) (*machine.MemoryResponse, error) {
	// The kernel uses a part of the memory itself.
	total := uint64(max(0, a.node.hw.RAMBytes-90*mib)) / 1024
	return &machine.MemoryResponse{Messages: []*machine.Memory{{Meminfo: &machine.MemInfo{
		Memtotal: total, Memfree: total / 2, Memavailable: total * 2 / 3, Cached: total / 5,
	}}}}, nil
}

func (a *talosAPI) LoadAvg(context.Context, *emptypb.Empty) (*machine.LoadAvgResponse, error) {
	return &machine.LoadAvgResponse{Messages: []*machine.LoadAvg{{Load1: 0.3, Load5: 0.2, Load15: 0.1}}}, nil
}

func (a *talosAPI) SystemStat(context.Context, *emptypb.Empty) (*machine.SystemStatResponse, error) {
	s := &machine.SystemStat{BootTime: uint64(a.node.bootTime.Unix()), CpuTotal: &machine.CPUStat{}, SoftIrq: &machine.SoftIRQStat{}}
	for range a.node.hw.CPUs {
		s.Cpu = append(s.Cpu, &machine.CPUStat{})
	}
	return &machine.SystemStatResponse{Messages: []*machine.SystemStat{s}}, nil
}

func (a *talosAPI) CPUInfo(context.Context, *emptypb.Empty) (*machine.CPUInfoResponse, error) {
	info := &machine.CPUsInfo{}
	for i := range a.node.hw.CPUs {
		info.CpuInfo = append(info.CpuInfo, &machine.CPUInfo{Processor: uint32(i), VendorId: "AuthenticAMD", ModelName: "AMD EPYC"})
	}
	return &machine.CPUInfoResponse{Messages: []*machine.CPUsInfo{info}}, nil
}

func (a *talosAPI) Mounts(ctx context.Context, _ *emptypb.Empty) (*machine.MountsResponse, error) {
	m := &machine.Mounts{}
	if size := uint64(a.node.ephemeralSize()); size > 0 {
		m.Stats = append(m.Stats, &machine.MountStat{Filesystem: "/dev/disk/by-partlabel/EPHEMERAL", Size: size, Available: size / 10 * 9, MountedOn: "/var"})
		// Talos mounts a partition of its own for as long as the service wants it.
		d := a.node.disks.withPartition(constants.EtcdDataVolumeID)
		wanted := !slices.Contains([]string{"", stateFinished, stateFailed}, a.node.services.state("etcd"))
		if s, active := a.node.etcd.membership.read(); active {
			wanted = s.Phase != phasePreparing
		}
		if d != nil && wanted {
			size := uint64(d.Dedicated[constants.EtcdDataVolumeID].Size)
			m.Stats = append(m.Stats, &machine.MountStat{Filesystem: "/dev/disk/by-partlabel/ETCD", Size: size,
				Available: size / 10 * 9, MountedOn: constants.EtcdDataPath})
		}
	}
	m.Stats = append(m.Stats, a.node.kubelet.claimMounts(ctx)...)
	return &machine.MountsResponse{Messages: []*machine.Mounts{m}}, nil
}

// Read serves the files that Talos's clients read.
func (a *talosAPI) Read(in *machine.ReadRequest, s grpc.ServerStreamingServer[common.Data]) error {
	text := map[string]string{
		"/proc/sys/kernel/random/boot_id": a.node.bootID + "\n",
		"/proc/cmdline":                   strings.Join(a.node.disks.system().running.cmdline(), " ") + "\n",
		"/etc/hostname":                   a.node.hostname() + "\n",
		"/proc/uptime":                    fmt.Sprintf("%.2f 0.00\n", time.Since(a.node.bootTime).Seconds()*a.node.farm.opt.Clock.Speed()),
		"/etc/os-release":                 fmt.Sprintf("NAME=\"Talos\"\nID=talos\nVERSION_ID=%s\nPRETTY_NAME=\"Talos (%s)\"\n", a.node.version(), a.node.version()),
	}[in.Path]
	switch {
	case text != "":
	case a.node.isFolder(in.Path):
		return errors.New("path must be a regular file")
	case a.node.etcdPath(path.Dir(in.Path)) != "":
		return a.node.sendEtcdFile(in.Path, s)
	default:
		return status.Errorf(codes.NotFound, "stat %s: no such file or directory", in.Path)
	}
	return s.Send(&common.Data{Bytes: []byte(text)})
}

// etcdPath is a folder of etcd's data on this host, or "" if the node has none.
func (n *node) etcdPath(name string) string {
	inside, ok := strings.CutPrefix(path.Clean(name)+"/", constants.EtcdDataPath+"/")
	dir := n.etcd.dataDir()
	if !ok || dir == "" {
		return ""
	}
	dir = filepath.Join(dir, inside)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return ""
	}
	return dir
}

// isFolder says whether the node has a folder: those of every node, and etcd's.
func (n *node) isFolder(name string) bool {
	return slices.Contains([]string{"/", "/etc", "/proc", "/run", "/sys", "/system", "/var", "/var/lib"}, path.Clean(name)) || n.etcdPath(name) != ""
}

// List serves etcd's data, the only files that clients look for.
func (a *talosAPI) List(in *machine.ListRequest, s grpc.ServerStreamingServer[machine.FileInfo]) error {
	root := path.Clean(in.Root)
	dir := a.node.etcdPath(root)
	if dir == "" {
		if a.node.isFolder(root) {
			return status.Errorf(codes.Unimplemented, "listing %s is not simulated", in.Root)
		}
		return fmt.Errorf("lstat %s: no such file or directory", root)
	}
	return filepath.WalkDir(dir, func(file string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // gone meanwhile
		}
		relative, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		if info, err := e.Info(); err == nil {
			if err := s.Send(&machine.FileInfo{Name: path.Join(root, relative), RelativeName: relative, Size: info.Size(), Mode: uint32(info.Mode()),
				Modified: info.ModTime().Unix(), IsDir: e.IsDir(), Uid: constants.EtcdUserID, Gid: constants.EtcdUserID}); err != nil {
				return err
			}
		}
		if e.IsDir() && relative != "." && !in.Recurse {
			return fs.SkipDir
		}
		return nil
	})
}

func (a *talosAPI) Dmesg(in *machine.DmesgRequest, s grpc.ServerStreamingServer[common.Data]) error {
	keep := -1
	if in.Tail {
		keep = 0
	}
	return sendLines(s, a.node.console, keep, in.Follow)
}

// Logs serves the log of a service, or of a container of Kubernetes.
func (a *talosAPI) Logs(in *machine.LogsRequest, s grpc.ServerStreamingServer[common.Data]) error {
	if in.Namespace == "" {
		return status.Error(codes.InvalidArgument, "namespace can't be empty")
	}
	id := in.Id
	if i := strings.LastIndexAny(id, ":/"); i >= 0 { // kube-system/pod:container
		id = id[i+1:]
	}
	a.node.mu.Lock()
	_, known := a.node.logs[id]
	a.node.mu.Unlock()
	if !known && id != "controller-runtime" && a.node.services.state(id) == "" { // Talos always has that one
		return fmt.Errorf("log %q was not registered", in.Id)
	}
	return sendLines(s, a.node.logOf(id), int(in.TailLines), in.Follow)
}

func sendLines(s grpc.ServerStreamingServer[common.Data], c *console, keep int, follow bool) error {
	send := func(l string) error { return s.Send(&common.Data{Bytes: []byte(l + "\n")}) }
	lines, next := c.tail(keep)
	for _, l := range lines {
		if err := send(l); err != nil {
			return err
		}
	}
	if !follow {
		return nil
	}
	return c.follow(s.Context(), next, send)
}

func (a *talosAPI) LogsContainers(context.Context, *emptypb.Empty) (*machine.LogsContainersResponse, error) {
	r := &machine.LogsContainer{}
	for _, s := range a.node.services.list() {
		r.Ids = append(r.Ids, s.Id)
	}
	return &machine.LogsContainersResponse{Messages: []*machine.LogsContainer{r}}, nil
}

// Events streams the node's events. It starts with an empty one.
func (a *talosAPI) Events(in *machine.EventsRequest, s grpc.ServerStreamingServer[machine.Event]) error {
	if err := s.Send(&machine.Event{Data: &anypb.Any{TypeUrl: "talos/runtime/google.protobuf.Empty"}}); err != nil {
		return err
	}
	return a.node.events.follow(s.Context(), a.node.ctx.Done(), in, s.Send)
}

// Kubeconfig sends the administrator's configuration as a compressed archive of one file.
func (a *talosAPI) Kubeconfig(_ *emptypb.Empty, s grpc.ServerStreamingServer[common.Data]) error {
	if err := a.node.controlPlaneOnly("kubeconfig"); err != nil {
		return err
	}
	text, err := a.node.adminKubeconfig()
	if err != nil {
		return err
	}
	var buf bytes.Buffer
	zw := gzip.NewWriter(&buf)
	tw := tar.NewWriter(zw)
	if err := tw.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: "kubeconfig", Size: int64(len(text)), ModTime: time.Now(), Mode: 0o600}); err != nil {
		return err
	}
	if _, err := tw.Write(text); err != nil {
		return err
	}
	if err := zw.Close(); err != nil { // Talos does not close the archive itself either
		return err
	}
	return s.Send(&common.Data{Bytes: buf.Bytes()})
}

// startable are the services that Talos starts and restarts on request.
var startable = []string{"kubelet"}

// ServiceStart starts a service that does not run, for example after a failure.
func (a *talosAPI) ServiceStart(_ context.Context, in *machine.ServiceStartRequest) (*machine.ServiceStartResponse, error) {
	switch state := a.node.services.state(in.Id); {
	case state == "":
		return nil, fmt.Errorf("service %q not defined", in.Id)
	case state != stateFailed && state != stateFinished:
		// already running, which is not an error
	case !slices.Contains(startable, in.Id):
		return nil, fmt.Errorf("service %q doesn't support start operation via API", in.Id)
	default:
		a.node.kubelet.restart()
	}
	return &machine.ServiceStartResponse{Messages: []*machine.ServiceStart{{Resp: fmt.Sprintf("Service %q started", in.Id)}}}, nil
}

func (a *talosAPI) ServiceRestart(_ context.Context, in *machine.ServiceRestartRequest) (*machine.ServiceRestartResponse, error) {
	if !slices.Contains(startable, in.Id) {
		return nil, fmt.Errorf("service %q doesn't support restart operation via API", in.Id)
	}
	a.node.kubelet.restart()
	return &machine.ServiceRestartResponse{Messages: []*machine.ServiceRestart{{Resp: fmt.Sprintf("Service %q restarted", in.Id)}}}, nil
}
