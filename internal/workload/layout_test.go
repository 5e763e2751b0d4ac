package workload

import (
	"fmt"
	"net/http"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
)

// halfFull is a cluster of two workers with 4 CPUs and 8 GiB. Each has one pod that requests half of it.
func halfFull(t *testing.T) *fakeKube {
	k := newKube(t, sizedPod("api-1", "web-1", "2", "4Gi"), sizedPod("api-2", "web-2", "2", "4Gi"))
	k.answers["/api/v1/persistentvolumes"] = `{"items": []}`
	for i := range k.nodes {
		k.nodes[i].Status.Allocatable = amounts("4", "8Gi")
		k.nodes[i].Labels = map[string]string{core.LabelHostname: k.nodes[i].Name, "pool": "web"}
	}
	return k
}

func amounts(cpu, memory string) core.ResourceList {
	return core.ResourceList{core.ResourceCPU: resource.MustParse(cpu), core.ResourceMemory: resource.MustParse(memory)}
}

func sizedContainer(cpu, memory string) []core.Container {
	return []core.Container{{Resources: core.ResourceRequirements{Requests: amounts(cpu, memory)}}}
}

func sizedPod(name, node, cpu, memory string) core.Pod {
	p := readyPod(name, "StatefulSet", node)
	p.Spec.Containers = sizedContainer(cpu, memory)
	return p
}

// addEmptyNode adds a node like the first.
func (k *fakeKube) addEmptyNode(name, pool string, taints ...core.Taint) {
	n := k.nodes[0].DeepCopy()
	n.Name = name
	n.Labels = map[string]string{"pool": pool}
	n.Spec.Taints = taints
	k.nodes = append(k.nodes, *n)
}

// addPod adds a pod with 1 CPU and 1 GiB to web-1, and returns it for changes.
func (k *fakeKube) addPod() *core.Pod {
	k.pods = append(k.pods, sizedPod("more-1", "web-1", "1", "1Gi"))
	return &k.pods[len(k.pods)-1]
}

// bindFirstPod gives api-1 a volume that only its node can mount.
func (k *fakeKube) bindFirstPod() {
	k.pods[0].Spec.Volumes = []core.Volume{{VolumeSource: core.VolumeSource{
		PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	k.answers["/api/v1/persistentvolumes"] = `{"items": [{"spec": {"claimRef": {"namespace": "shop", "name": "data"},
		"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
		{"key": "kubernetes.io/hostname", "operator": "In", "values": ["web-1"]}]}]}}}}]}`
}

func (k *fakeKube) layout() (*Layout, error) {
	k.answers["/api/v1/pods"] = asJSON(k.t, core.PodList{Items: k.pods})
	_, api := k.run(endless)
	return ReadLayout(k.t.Context(), api)
}

var dedicated = core.Taint{Key: "dedicated", Value: "tenants", Effect: core.TaintEffectNoSchedule}

func TestWhatFindsNoRoomAfterTheLossOfANode(t *testing.T) {
	const (
		none    = "[]"
		overrun = "[{web-2 [shop/api-2] {2 4GiB} []} {web-1 [shop/more-1] {1 1GiB} []}]"
		crowded = "[{web-2 [shop/api-2] {2 4GiB} []}]"
	)
	for name, c := range map[string]struct {
		change func(*fakeKube)
		want   string
	}{
		"an exact fit":  {func(*fakeKube) {}, none},
		"one pod more":  {func(k *fakeKube) { k.addPod() }, overrun},
		"a third node":  {func(k *fakeKube) { k.addPod(); k.addEmptyNode("web-3", "web") }, none},
		"a tainted one": {func(k *fakeKube) { k.addPod(); k.addEmptyNode("box-1", "box", dedicated) }, overrun},
		"one of another pool": {func(k *fakeKube) {
			k.addPod()
			k.addEmptyNode("box-1", "box")
			for i := range k.pods {
				k.pods[i].Spec.NodeSelector = map[string]string{"pool": "web"}
			}
		}, overrun},
		"a tenant's only node": {func(k *fakeKube) {
			k.addEmptyNode("box-1", "box", dedicated)
			p := k.addPod()
			p.Spec.NodeName, p.Spec.NodeSelector = "box-1", map[string]string{"pool": "box"}
		}, none},
		"a single node": {func(k *fakeKube) { k.nodes, k.pods = k.nodes[:1], k.pods[:1] }, none},
		"a cordon": {func(k *fakeKube) { k.nodes[1].Spec.Unschedulable = true },
			"[{web-1 [shop/api-1] {2 4GiB} [web-2]}]"},
		"a node that is down": {func(k *fakeKube) {
			k.nodes[1].Status.Conditions = nil
			k.nodes[1].Spec.Taints = []core.Taint{{Key: core.TaintNodeUnreachable, Effect: core.TaintEffectNoSchedule}}
		}, "[{web-1 [shop/api-1] {2 4GiB} [web-2]}]"},
		"a finished pod":             {func(k *fakeKube) { k.addPod().Status.Phase = core.PodSucceeded }, none},
		"a placeholder":              {func(k *fakeKube) { k.addPod().Spec.Priority = new(int32(-10)) }, none},
		"a DaemonSet's pod":          {func(k *fakeKube) { k.addPod().OwnerReferences[0].Kind = "DaemonSet" }, crowded},
		"a pod without a controller": {func(k *fakeKube) { k.addPod().OwnerReferences = nil }, crowded},
		"a local volume":             {func(k *fakeKube) { k.addPod(); k.bindFirstPod() }, crowded},
		"a small init container": {func(k *fakeKube) { k.pods[0].Spec.InitContainers = sizedContainer("1", "1Gi") },
			none},
		"a large one": {func(k *fakeKube) { k.pods[0].Spec.InitContainers = sizedContainer("3", "1Gi") },
			"[{web-1 [shop/api-1] {3 4GiB} []} {web-2 [shop/api-2] {2 4GiB} []}]"},
		"a sidecar and overhead": {func(k *fakeKube) {
			k.pods[0].Spec.InitContainers = sizedContainer("0", "1Gi")
			k.pods[0].Spec.InitContainers[0].RestartPolicy = new(core.ContainerRestartPolicyAlways)
			k.pods[0].Spec.Overhead = amounts("0", "1Gi")
		}, "[{web-1 [shop/api-1] {2 6GiB} []} {web-2 [shop/api-2] {2 4GiB} []}]"},
		"room that is split over two nodes": {func(k *fakeKube) {
			k.addEmptyNode("web-3", "web")
			k.pods = append(k.pods, sizedPod("big-1", "web-3", "3", "1Gi"))
		}, "[{web-3 [shop/big-1] {3 1GiB} []}]"},
	} {
		k := halfFull(t)
		c.change(k)
		l, err := k.layout()
		if err != nil {
			t.Fatal(err)
		}

		if got := fmt.Sprint(l.Shortages()); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestPodsAreStackedOnlyIfAnotherNodeWouldTakeThem(t *testing.T) {
	stack := func(k *fakeKube) { k.pods[1].Spec.NodeName = "web-1" }
	single := func(k *fakeKube) { k.pods = k.pods[:1] }
	for name, c := range map[string]struct {
		change func(*fakeKube)
		want   Stack
	}{
		"two nodes": {change: func(*fakeKube) {}},
		"no pod":    {change: func(k *fakeKube) { k.pods = nil }},
		"one node":  {stack, Stack{Node: "web-1", Pods: 2, Workload: "StatefulSet shop/api"}},
		"one pod":   {single, Stack{Node: "web-1", Pods: 1, Workload: "StatefulSet shop/api"}},
		"a volume": {func(k *fakeKube) { single(k); k.bindFirstPod() },
			Stack{Node: "web-1", Pods: 1, Workload: "StatefulSet shop/api", HasVolume: true}},
		"no other node": {change: func(k *fakeKube) { stack(k); k.nodes = k.nodes[:1] }},
		"a cordon":      {change: func(k *fakeKube) { stack(k); k.nodes[1].Spec.Unschedulable = true }},
		"a taint":       {change: func(k *fakeKube) { stack(k); k.nodes[1].Spec.Taints = []core.Taint{dedicated} }},
	} {
		k := halfFull(t)
		c.change(k)
		l, err := k.layout()
		if err != nil {
			t.Fatal(err)
		}

		names := []types.NamespacedName{{Namespace: "shop", Name: "api-1"}, {Namespace: "shop", Name: "api-2"}}
		if got, stacked := l.Stacked(names); got != c.want || stacked != (c.want != Stack{}) {
			t.Errorf("%s: got %+v and %t, want %+v", name, got, stacked, c.want)
		}
	}
}

func TestALayoutNeedsAllItsLists(t *testing.T) {
	for _, list := range []string{"nodes", "pods", "persistentvolumes"} {
		k := halfFull(t)
		k.answers["/api/v1/"+list] = failure(http.StatusForbidden, "Forbidden", "not allowed", "")
		_, api := k.run(endless)
		if _, err := ReadLayout(t.Context(), api); err == nil {
			t.Errorf("no error without the %s", list)
		}
	}
}
