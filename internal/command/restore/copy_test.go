package restore

import (
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
)

func TestAVolumeThatACopyLacksOutlivesItsClaim(t *testing.T) {
	s := swap{volumes: map[string]reclaim.Handle{"copied": "nl-ams-1/new"}, retains: true}
	for name, want := range map[string]core.PersistentVolumeReclaimPolicy{"copied": "Delete", "left": "Retain"} {
		v := &core.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}}
		v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimDelete
		v.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: reclaim.Driver, VolumeHandle: "fr-par-1/old"}
		if !s.edit(v) || v.Spec.PersistentVolumeReclaimPolicy != want {
			t.Errorf("%s: %+v", name, v.Spec)
		}
	}
}

func TestOnlyTheEdgeWaitsForItsAddressAfterARebuild(t *testing.T) {
	for namespace, annotations := range map[string]int{"shop": 0, estate.EdgeNamespace: 1} {
		s := &core.Service{Spec: core.ServiceSpec{Type: core.ServiceTypeLoadBalancer, LoadBalancerIP: "203.0.113.1"}}
		s.Namespace = namespace
		s.Annotations = map[string]string{balancerAnnotation + "id": "old", balancerAnnotation + "ip-ids": "old"}
		if !(relocation{newPlace: "amsterdam"}).edit(s) || len(s.Annotations) != annotations || s.Spec.LoadBalancerIP != "" {
			t.Errorf("%s: %v, %q", namespace, s.Annotations, s.Spec.LoadBalancerIP)
		}
	}
}
