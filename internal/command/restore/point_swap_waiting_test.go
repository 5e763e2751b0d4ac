package restore

import (
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim"
)

func TestARebuiltEstateOffersNoVolumeOfTheOldOneForDeletion(t *testing.T) {
	v := &core.PersistentVolume{Status: core.PersistentVolumeStatus{Phase: core.VolumeReleased}}
	v.Spec.ClaimRef = &core.ObjectReference{UID: "deleted"}
	v.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: reclaim.Driver}
	reclaim.CancelExpiry(v)
	if !reclaim.IsWaiting(v) {
		t.Fatal("the volume does not wait in the old estate")
	}

	swap{retains: true, fences: true}.edit(v)
	if reclaim.IsWaiting(v) || !reclaim.Retains(v) {
		t.Errorf("the new estate has %+v", v)
	}
}
