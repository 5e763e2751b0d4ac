//go:build cluster || soak

package node_test

import (
	"context"
	"errors"
	"testing"
	"time"

	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
)

func TestOneControlPlane(t *testing.T) {
	r := newRegion(t, func(o *node.Options) { o.Kubernetes = nodetest.Kubernetes(t) })
	r.balance("172.16.0.11")
	r.raise([]hardware.Machine{hardwareOf("cp-1", "172.16.0.11")}, func(hardware.Machine) []byte { return r.machineConfig(machinetype.TypeControlPlane, nil) })
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.voters(c, 1)
	r.until("kubernetes", func(ctx context.Context) error { _, err := r.tryKube(ctx, c); return err })
	r.readyNodes(c, 1)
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
