package doctor

import (
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/backup/points"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

func volumeIn(phase core.PersistentVolumePhase, policy core.PersistentVolumeReclaimPolicy) []core.PersistentVolume {
	v := core.PersistentVolume{ObjectMeta: meta.ObjectMeta{Name: "old", Annotations: map[string]string{reclaim.ReplacedAnnotation: "x"}}}
	v.Spec.CSI = &core.CSIPersistentVolumeSource{VolumeHandle: "fr-par-1/id"}
	v.Spec.PersistentVolumeReclaimPolicy = policy
	v.Status.Phase = phase
	return []core.PersistentVolume{v}
}

func TestWhatRestoresLeaveBehind(t *testing.T) {
	volume := scaleway.ClusterResource{Kind: blueprint.KindClusterVolume, Name: "shop-uid", ID: "id", Delete: advice.Command{"scw", "delete"}}
	attached, balancer := volume, volume
	attached.Attached = true
	balancer.Kind = blueprint.KindClusterBalancer
	saved := store.Point{ID: "P", Volumes: []store.PointVolume{{Namespace: "a", Claim: "b", VolumeID: "id"}}}
	owner := meta.ObjectMeta{UID: "uid"}
	served := []core.Service{{ObjectMeta: owner, Spec: core.ServiceSpec{Type: core.ServiceTypeLoadBalancer}}}
	for name, c := range map[string]struct {
		resource scaleway.ClusterResource
		cluster  leftovers
		want     string
		offered  bool
	}{
		"saved":       {volume, leftovers{points: points.List{{Point: saved, State: points.Whole}}}, "point P has what a/b", true},
		"not saved":   {volume, leftovers{points: points.List{{Point: saved, State: points.Broken}}}, "the only copy", true},
		"attached":    {attached, leftovers{}, "a server still has it", false},
		"replaced":    {volume, leftovers{volumes: volumeIn("Released", "Retain")}, "a restore gave", true},
		"both go":     {volume, leftovers{volumes: volumeIn("Released", "Retain")}, "delete persistentvolume old", true},
		"bound again": {volume, leftovers{volumes: append(volumeIn("Released", "Retain"), volumeIn("Bound", "Retain")...)}, "", false},
		"going":       {volume, leftovers{volumes: volumeIn("Released", "Delete")}, "", false},
		"coming":      {volume, leftovers{claims: []core.PersistentVolumeClaim{{ObjectMeta: owner}}}, "", false},
		"cluster":     {volume, leftovers{restores: restores.Record{Cluster: restores.ForCluster("t")}}, "keep it", false},
		"namespace": {volume, leftovers{restores: restores.Record{Parts: []restores.Entry{restores.ForNamespace("a", restores.Source{})}}},
			"keep it", false},
		"no Service":  {balancer, leftovers{}, "euros a month, and its Service is gone", true},
		"new Service": {balancer, leftovers{services: served}, "", false},
	} {
		have := ""
		for _, p := range c.cluster.find([]scaleway.ClusterResource{c.resource}) {
			have += p.Why + "; " + p.Advice.Text
		}
		if !strings.Contains(have, c.want) || (c.want == "" && have != "") || strings.Contains(have, "scw delete") != c.offered {
			t.Errorf("%s: %q", name, have)
		}
	}
}
