package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/sim/hardware"
)

// Processes lists etcd, with the flags that it got at its start.
func (a *talosAPI) Processes(context.Context, *emptypb.Empty) (*machine.ProcessesResponse, error) {
	out := &machine.Process{Processes: []*machine.ProcessInfo{
		{Pid: 1, State: "S", Command: "init", Executable: "/sbin/init", Args: "/sbin/init"},
	}}
	if p := a.node.etcd.process.Load(); p != nil {
		out.Processes = append(out.Processes, p)
	}
	return &machine.ProcessesResponse{Messages: []*machine.Process{out}}, nil
}

// listProcess lets the node list etcd among its processes, until hide is called.
func (e *etcdService) listProcess(pid int, args []string) (hide func()) {
	const program = "/usr/local/bin/etcd"
	shown := strings.Replace(strings.Join(args, " "), "--data-dir="+e.dataDir(), "--data-dir=/var/lib/etcd", 1)
	e.process.Store(&machine.ProcessInfo{Pid: int32(pid), Ppid: 1, State: "S", Command: "etcd", Executable: program,
		Args: program + " " + shown})
	return func() { e.process.Store(nil) }
}

// scaleEtcd lets each byte of all databases of etcd count `factor` times, so that a few megabytes
// fill one. It holds for members that start later.
func scaleEtcd(f *Farm, _ *instance, e hardware.NodeEvent) error {
	factor, _ := number(e.Params["factor"])
	if factor < 1 {
		return errors.New("etcd-scale needs a factor of at least 1")
	}
	f.etcdScale.Store(factor)
	return nil
}

// scaledArgs are the flags that the process really gets: its quota is divided by the factor of scaleEtcd. The member
// keeps that factor until it ends.
func (e *etcdService) scaledArgs(args []string) []string {
	const flag = "--quota-backend-bytes="
	factor := max(1, e.node.farm.etcdScale.Load())
	quota := storage.DefaultQuotaBytes
	e.scale.Store(factor)
	if factor == 1 {
		return args
	}
	for _, arg := range args {
		if value, found := strings.CutPrefix(arg, flag); found && value != "0" {
			quota, _ = strconv.ParseInt(value, 0, 64)
		}
	}
	if quota <= 0 {
		return args
	}
	return append(slices.Clone(args), flag+strconv.FormatInt(quota/factor, 10))
}

// fillEtcd writes keys that Kubernetes does not read until etcd raises NOSPACE. With `deleted` they
// are deleted and compacted, so only their free pages are left.
func fillEtcd(_ *Farm, m *instance, e hardware.NodeEvent) error {
	m.mu.Lock()
	n := m.node
	m.mu.Unlock()
	if n == nil {
		return errors.New("the machine does not run")
	}
	deleted, _ := e.Params["deleted"].(bool)
	return n.withEtcd(n.ctx, "etcd put", true, func(ctx context.Context, c *clientv3.Client) error {
		const prefix, spare, spares, most = "/filler/", "/spare/", 30, 256 << 20
		status, err := c.Status(ctx, c.Endpoints()[0])
		if err != nil {
			return err
		}
		if status.DbSizeQuota < 0 || status.DbSizeQuota > most {
			return fmt.Errorf("etcd-full writes at most %d MiB: use etcd-scale before etcd starts", most>>20)
		}
		value := strings.Repeat("x", int(min(status.DbSizeQuota/256, 1<<20)))
		for i := 0; i < spares && deleted && err == nil; i++ {
			_, err = c.Put(ctx, spare+strconv.Itoa(i), "")
		}
		for err == nil {
			_, err = c.Put(ctx, prefix+rand.Text(), value)
		}
		if !errors.Is(err, rpctypes.ErrNoSpace) {
			return err
		}
		if !deleted {
			return nil
		}
		gone, err := c.Delete(ctx, prefix, clientv3.WithPrefix())
		if err == nil {
			_, err = c.Compact(ctx, gone.Header.Revision, clientv3.WithCompactPhysical())
		}
		// A member counts pages as free only some commits later, and a full etcd commits nothing but deletions.
		for i := 0; i < spares && err == nil; i++ {
			time.Sleep(100 * time.Millisecond) // etcd's own interval, which the region's clock does not shorten
			_, err = c.Delete(ctx, spare+strconv.Itoa(i))
		}
		return err
	})
}
