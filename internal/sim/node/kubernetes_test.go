//go:build cluster || soak

package node_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
	"bastide/internal/tier"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestOneControlPlane(t *testing.T) {
	r := newRegion(t, func(o *node.Options) { o.Kubernetes = nodetest.Kubernetes(t) })
	r.balance("172.16.0.11")
	r.raise([]hardware.Machine{hardwareOf("cp-1", "172.16.0.11")}, func(hardware.Machine) []byte {
		return r.machineConfig(machinetype.TypeControlPlane, nil)
	})
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.voters(c, 1)
	r.until("kubernetes", func(ctx context.Context) error { _, err := r.tryKube(ctx, c); return err })
	r.readyNodes(c, 1)

	changes, err := r.kube(c).CoreV1().Nodes().Watch(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer changes.Stop()
	if err := c.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	for change := range changes.ResultChan() {
		if strings.Contains(fmt.Sprint(change.Object), "node is shutting down") {
			return
		}
	}
	t.Error("the node was Ready until its API server ended")
}

// Three control plane nodes and a worker of Elastic Metal have only public addresses. What they
// need of each other passes a security group that names their addresses, and nothing else does.
// In the soak tier they run Kubernetes too, which takes a minute of processor time.
func TestAClusterOfPublicAddresses(t *testing.T) {
	t.Parallel()
	r := newRegion(t, func(o *node.Options) {
		if tier.Soak {
			o.Kubernetes = nodetest.Kubernetes(t)
		}
	})
	var block [2]byte
	_, _ = rand.Read(block[:])
	at := func(host byte) netip.Addr { return netip.AddrFrom4([4]byte{127, 52, block[0], block[1]&^3 | host}) }
	members := []netip.Addr{at(0), at(1), at(2)}
	worker := at(3)
	all := append([]netip.Addr{worker}, members...)
	person := netip.MustParseAddr("198.51.100.7")
	open := map[[2]int][]netip.Addr{{6443, 6443}: append(all, person), {50000, 50000}: append(all, person), {50001, 50001}: all, {2379, 2380}: members,
		{10250, 10250}: all}
	var err error
	if r.input, err = generate.NewInput("test", "https://api.test.internal:6443", "1.36.3", generate.WithSecretsBundle(r.bundle),
		generate.WithClusterDiscovery(false), generate.WithVersionContract(config.TalosVersion1_13)); err != nil {
		t.Fatal(err)
	}
	r.api = members[0]
	var machines []hardware.Machine
	for i, a := range members {
		machines = append(machines, publicMachine(fmt.Sprint("cp-", i+1), a, admitting(open)))
	}
	metal := publicMachine("edge-01", worker, nil)
	metal.NoMetadata = true
	r.raise(append(machines, metal), func(m hardware.Machine) []byte {
		kind := machinetype.TypeControlPlane
		if m.NoMetadata {
			kind = machinetype.TypeWorker
		}
		return r.machineConfig(kind, func(c *v1alpha1.Config) {
			c.MachineConfig.MachineNetwork = &v1alpha1.NetworkConfig{}
			for _, a := range members {
				c.MachineConfig.MachineNetwork.ExtraHostEntries = append(c.MachineConfig.MachineNetwork.ExtraHostEntries,
					&v1alpha1.ExtraHost{HostIP: a.String(), HostAliases: []string{"api.test.internal"}})
			}
		})
	})
	c := r.talos(members[0].String())
	r.bootstrap(c)
	r.voters(c, 3)
	r.until("trustd signs the worker's certificate", func(ctx context.Context) error {
		_, err := r.talos(worker.String()).Version(ctx)
		return err
	})
	for _, k := range []struct {
		from, to netip.Addr
		port     int
		want     string
	}{
		{fabric.Operator, members[1], 50000, "open"}, {fabric.Operator, members[1], 2380, "silence"}, {worker, members[1], 2380, "silence"},
		{members[2], members[1], 2380, "open"}, {at(3).Next(), members[1], 6443, "silence"}, {fabric.Operator, worker, 10250, "refused"},
	} {
		if got := knockAt(t.Context(), r.fabric, fabric.Public, k.from, k.to, k.port, k.want); got != k.want {
			t.Errorf("port %d of %s from %s: %s, want %s", k.port, k.to, k.from, got, k.want)
		}
	}
	if !tier.Soak {
		return
	}
	r.until("kubernetes", func(ctx context.Context) error { _, err := r.tryKube(ctx, c); return err })
	r.readyNodes(c, 4)

	// The API server reaches the kubelets of the control plane through the group.
	logs := func() string {
		k := r.kube(c)
		pods, err := k.CoreV1().Pods("kube-system").List(short(t), metav1.ListOptions{FieldSelector: "spec.nodeName=cp-2"})
		if err != nil || len(pods.Items) == 0 {
			t.Fatalf("%d pods, %v", len(pods.Items), err)
		}
		said, err := k.CoreV1().Pods("kube-system").GetLogs(pods.Items[0].Name, &core.PodLogOptions{}).DoRaw(short(t))
		return fmt.Sprint(string(said), err)
	}
	if got := logs(); !strings.Contains(got, "runs no containers") {
		t.Error(got)
	}
	delete(open, [2]int{10250, 10250})
	r.farm.Filter("server-cp-2", admitting(open))
	if got := logs(); !strings.Contains(got, "timed out") {
		t.Error(got)
	}
}
