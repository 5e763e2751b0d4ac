//go:build soak

package node_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/client"
	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
)

func TestTroubleInAClusterOfThree(t *testing.T) {
	r := newRegion(t, func(o *node.Options) { o.Kubernetes = nodetest.Kubernetes(t) })
	r.balance("172.16.0.11", "172.16.0.12", "172.16.0.13")
	r.raise([]hardware.Machine{hardwareOf("cp-1", "172.16.0.11"), hardwareOf("cp-2", "172.16.0.12"), hardwareOf("cp-3", "172.16.0.13")},
		func(hardware.Machine) []byte { return r.machineConfig(machinetype.TypeControlPlane, nil) })
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.voters(c, 3)
	before, err := members(short(t), c)
	if err != nil {
		t.Fatal(err)
	}

	t.Run("bootstrap again", func(t *testing.T) {
		for _, addr := range []string{"172.16.0.11", "172.16.0.12"} {
			refused(t, addr, r.talos(addr).Bootstrap(short(t), &machine.BootstrapRequest{}), codes.AlreadyExists, "etcd data directory is not empty")
		}
	})

	t.Run("its data can be listed", func(t *testing.T) { checkEtcdDataIsListed(t, c) })
	t.Run("power loss keeps the member", func(t *testing.T) {
		r.event("cp-2", "power-loss", nil)
		if _, err := r.talos("172.16.0.12").Version(short(t)); client.StatusCode(err) != codes.Unavailable {
			t.Errorf("a machine without power answers: %v", err)
		}
		r.until("two of three go on", func(ctx context.Context) error {
			_, err := r.talos("172.16.0.13").EtcdMemberList(ctx, &machine.EtcdMemberListRequest{QueryLocal: true})
			return err
		})
		r.event("cp-2", "power-on", nil)
		r.until("the member is back", func(ctx context.Context) error { return etcdUp(ctx, r.talos("172.16.0.12")) })
		after, err := members(short(t), c)
		if err != nil || after["cp-2"] != before["cp-2"] {
			t.Errorf("members %v, then %v: %v", before, after, err)
		}
	})

	t.Run("partition", func(t *testing.T) {
		r.event("cp-3", "partition", nil)
		r.until("the lone member has no leader", func(ctx context.Context) error {
			if etcdUp(ctx, r.talos("172.16.0.13")) == nil {
				return errors.New("still healthy")
			}
			return nil
		})
		r.event("cp-3", "heal", nil)
		r.until("healed", func(ctx context.Context) error { return etcdUp(ctx, r.talos("172.16.0.13")) })
	})

	t.Run("a lost member joins again", func(t *testing.T) {
		r.event("cp-3", "forget-after-reboot", nil)
		r.event("cp-3", "reboot", nil)
		r.until("a new member of the old name", func(ctx context.Context) error {
			after, err := members(ctx, c)
			if err == nil && (after["cp-3"] == 0 || after["cp-3"] == before["cp-3"]) {
				err = fmt.Errorf("members %v", after)
			}
			return err
		})
		r.voters(c, 3)
	})

	t.Run("leaving and coming back through a reset", func(t *testing.T) {
		err := r.talos("172.16.0.13").ResetGeneric(short(t),
			&machine.ResetRequest{Graceful: true, Reboot: true, SystemPartitionsToWipe: []*machine.ResetPartitionSpec{
				{Label: "STATE", Wipe: true}, {Label: "EPHEMERAL", Wipe: true},
			}})
		if err != nil {
			t.Fatal(err)
		}
		r.voters(c, 2)
		r.apply("172.16.0.13", r.machineConfig(machinetype.TypeControlPlane, nil))
		r.voters(c, 3)
	})
}

func checkEtcdDataIsListed(t *testing.T, c *client.Client) {
	stream, err := c.MachineClient.List(short(t), &machine.ListRequest{Root: "/var/lib/etcd"})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for {
		info, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, info.RelativeName)
		if info.Modified == 0 {
			t.Errorf("%s was never modified", info.RelativeName)
		}
	}
	if strings.Join(names, " ") != ". member" {
		t.Errorf("etcd's data is %v", names)
	}
}

func TestThreeControlPlanesAndWorkers(t *testing.T) {
	r := newRegion(t, func(o *node.Options) { o.Kubernetes = nodetest.Kubernetes(t) })
	r.balance("172.16.0.11", "172.16.0.12", "172.16.0.13")
	machines := []hardware.Machine{
		hardwareOf("cp-1", "172.16.0.11"), hardwareOf("cp-2", "172.16.0.12"), hardwareOf("cp-3", "172.16.0.13"),
		hardwareOf("w-1", "172.16.0.21"), hardwareOf("w-2", "172.16.0.22"),
	}
	r.raise(machines, func(m hardware.Machine) []byte {
		if m.Name[0] == 'w' {
			return r.machineConfig(machinetype.TypeWorker, nil)
		}
		return r.machineConfig(machinetype.TypeControlPlane, nil)
	})
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	start := time.Now()
	r.voters(c, 3)
	t.Logf("three voters after %s", time.Since(start))
	for _, addr := range []string{"172.16.0.11", "172.16.0.12", "172.16.0.13"} {
		r.until("etcd status of "+addr, func(ctx context.Context) error {
			resp, err := r.talos(addr).EtcdStatus(ctx)
			if err == nil && resp.Messages[0].MemberStatus.IsLearner {
				err = errors.New("a learner")
			}
			return err
		})
	}
	t.Logf("three members answer after %s", time.Since(start))
	r.readyNodes(c, 5)
	t.Logf("five ready nodes after %s", time.Since(start))
	for _, addr := range []string{"172.16.0.21", "172.16.0.22"} {
		w := r.talos(addr)
		r.until("API of worker "+addr, func(ctx context.Context) error { _, err := w.Version(ctx); return err })
	}
}
