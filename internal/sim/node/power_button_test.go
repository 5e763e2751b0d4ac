//go:build cluster || soak

package node_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
)

// A worker that shuts down tells its cluster, and its next boot ends the cordon. One that has lost its power tells
// nobody, even if its server is then stopped.
func TestThePowerButtonShutsDown(t *testing.T) {
	t.Parallel()
	r := newRegion(t, func(o *node.Options) { o.Kubernetes = nodetest.Kubernetes(t) })
	worker := hardwareOf("web-1", "172.16.0.21")
	r.balance("172.16.0.11")
	r.farm.PowerOn(worker)
	r.apply2(hardwareOf("cp-1", "172.16.0.11"), r.machineConfig(machinetype.TypeControlPlane, nil))
	c := r.talos("172.16.0.11")
	r.bootstrap(c)
	r.raise([]hardware.Machine{worker}, func(hardware.Machine) []byte {
		return r.machineConfig(machinetype.TypeWorker, nil)
	})
	r.until("kubernetes", func(ctx context.Context) error { _, err := r.tryKube(ctx, c); return err })
	r.readyNodes(c, 2)
	k := r.kube(c)

	r.runOnWorker(k, "first")
	r.farm.Shutdown(worker.ServerID)
	want := workerState{cordoned: true, toldOfShutdown: true, pod: core.PodFailed}
	if got := r.workerState(k, "first"); got != want {
		t.Errorf("after a shutdown: %+v, want %+v", got, want)
	}

	r.farm.PowerOn(worker)
	r.runOnWorker(k, "second") // the scheduler waits for the end of the cordon
	r.event(worker.Name, "power-loss", nil)
	r.farm.Shutdown(worker.ServerID)
	want = workerState{pod: core.PodRunning}
	if got := r.workerState(k, "second"); got != want {
		t.Errorf("after a loss of power: %+v, want %+v", got, want)
	}
}

// workerState is what Kubernetes knows of the node web-1 and of one of its pods.
type workerState struct {
	cordoned       bool
	toldOfShutdown bool
	pod            core.PodPhase
}

func (r *region) workerState(k *kubernetes.Clientset, pod string) workerState {
	r.t.Helper()
	o, err := k.CoreV1().Nodes().Get(r.t.Context(), "web-1", metav1.GetOptions{})
	if err != nil {
		r.t.Fatal(err)
	}
	p, err := k.CoreV1().Pods("default").Get(r.t.Context(), pod, metav1.GetOptions{})
	if err != nil {
		r.t.Fatal(err)
	}

	told := slices.ContainsFunc(o.Status.Conditions, func(c core.NodeCondition) bool {
		return c.Type == core.NodeReady && c.Message == "node is shutting down"
	})
	return workerState{cordoned: o.Spec.Unschedulable, toldOfShutdown: told, pod: p.Status.Phase}
}

// runOnWorker creates a pod, which only the worker takes, and waits until it runs.
func (r *region) runOnWorker(k *kubernetes.Clientset, name string) {
	r.t.Helper()
	pods := k.CoreV1().Pods("default")
	pod := &core.Pod{ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: core.PodSpec{Containers: []core.Container{{Name: name, Image: "example.org/app:1"}}}}
	r.until("the pod "+name, func(ctx context.Context) error {
		_, err := pods.Create(ctx, pod, metav1.CreateOptions{})
		return err
	})

	r.until("the start of the pod "+name, func(ctx context.Context) error {
		p, err := pods.Get(ctx, name, metav1.GetOptions{})
		if err == nil && p.Status.Phase != core.PodRunning {
			err = fmt.Errorf("%+v", p.Status)
		}
		return err
	})
}
