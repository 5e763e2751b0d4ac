package workload

import (
	"slices"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// deadDatabaseHost has the pod of a StatefulSet with an attached volume, and another worker in its zone.
func deadDatabaseHost() deadNode {
	zone := core.NodeSelectorRequirement{Key: "zone", Operator: core.NodeSelectorOpIn, Values: []string{"1"}}
	volume := core.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "volume"}}
	volume.Spec.ClaimRef = &core.ObjectReference{Namespace: "shop", Name: "data"}
	volume.Spec.NodeAffinity = &core.VolumeNodeAffinity{Required: &core.NodeSelector{
		NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{zone}}}}}

	var p pod
	p.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: "db-0",
		OwnerReferences: []metav1.OwnerReference{{Kind: "StatefulSet", Controller: new(true)}}}
	p.Spec.Volumes = []core.Volume{{Name: "data"}}
	p.Spec.Volumes[0].PersistentVolumeClaim = &core.PersistentVolumeClaimVolumeSource{ClaimName: "data"}

	inZone := func(name string) core.Node {
		return core.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"zone": "1"}}}
	}
	return deadNode{node: inZone("w-1"), pods: []pod{p}, volumes: []core.PersistentVolume{volume},
		attached: []string{"volume"},
		others:   []kube.Node{{Name: "w-2", Ready: true, Schedulable: true, Object: inZone("w-2")}}}
}

func TestWhatWaitsOnADeadNode(t *testing.T) {
	claim := []string{"shop/data"}
	stuck := Stranded{Claims: claim}
	controlPlane := core.Taint{Key: "node-role.kubernetes.io/control-plane", Effect: core.TaintEffectNoSchedule}

	for name, c := range map[string]struct {
		change func(*deadNode)
		want   Stranded
	}{
		"another worker":       {func(*deadNode) {}, Stranded{Claims: claim, Movable: claim}},
		"not attached":         {func(d *deadNode) { d.attached = nil }, Stranded{}},
		"no other node":        {func(d *deadNode) { d.others = nil }, stuck},
		"in another zone":      {func(d *deadNode) { d.others[0].Object.Labels["zone"] = "2" }, stuck},
		"cordoned":             {func(d *deadNode) { d.others[0].Schedulable = false }, stuck},
		"not Ready":            {func(d *deadNode) { d.others[0].Ready = false }, stuck},
		"a control plane node": {func(d *deadNode) { d.others[0].Object.Spec.Taints = []core.Taint{controlPlane} }, stuck},
		"another pool":         {func(d *deadNode) { d.pods[0].Spec.NodeSelector = map[string]string{"pool": "db"} }, stuck},
		"no controller":        {func(d *deadNode) { d.pods[0].OwnerReferences = nil }, stuck},
		"it tolerates the taint": {func(d *deadNode) {
			d.pods[0].Spec.Tolerations = []core.Toleration{{Operator: core.TolerationOpExists}}
		}, stuck},
		"a local volume": {func(d *deadNode) {
			d.volumes[0].Spec.Local = &core.LocalVolumeSource{Path: "/var/data"}
		}, Stranded{Local: []string{"the local volume of shop/data"}}},
		"a folder of the node": {func(d *deadNode) {
			folder := core.Volume{Name: "log"}
			folder.HostPath = &core.HostPathVolumeSource{Path: "/var/mnt/wal"}
			d.pods[0].Spec.Volumes = append(d.pods[0].Spec.Volumes, folder)
			d.pods[0].Spec.Containers = []core.Container{{VolumeMounts: []core.VolumeMount{{Name: "log"}}}}
		}, Stranded{Claims: claim, Movable: claim, Local: []string{"the hostPath of shop/db-0"}}},
	} {
		d := deadDatabaseHost()
		c.change(&d)

		got := d.stranded()
		same := slices.Equal(got.Claims, c.want.Claims) && slices.Equal(got.Movable, c.want.Movable)
		if !same || !slices.Equal(got.Local, c.want.Local) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
