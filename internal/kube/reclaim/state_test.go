package reclaim

import (
	"path"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestStateOf(t *testing.T) {
	for name, c := range map[string]struct {
		volume *core.PersistentVolume
		state  State
		kept   bool
	}{
		"bound":                   {volume(), InUse, false},
		"bound with Retain":       {volume(retained), InUse, false},
		"released":                {volume(released), Deleting, false},
		"released with Retain":    {volume(released, retained), Retained, true},
		"held":                    {volume(onHold), Retained, true},
		"discarded":               {volume(onHold, discarded), Deleting, false},
		"replaced":                {volume(released, retained, replaced), Replaced, true},
		"replaced without Retain": {volume(released, replaced), Deleting, false},
	} {
		expect(t, name, StateOf(c.volume), c.state)
		expect(t, name+": kept", StateOf(c.volume).Kept(), c.kept)
	}
}

func TestRecoverable(t *testing.T) {
	expect(t, "failed", Recoverable(volume(failed)), false)
	expect(t, "failed with Retain", Recoverable(volume(failed, retained)), true)
	expect(t, "without a claim", Recoverable(volume(unclaimed)), false)
	expect(t, "discarded, then retained", Recoverable(volume(onHold, discarded, retained)), true)
	expect(t, "discarded for an earlier claim", Recoverable(volume(onHold, discarded, reclaimed)), true)
}

func TestSetRetainCountsForOneClaim(t *testing.T) {
	expectVolume(t, "SetRetain", volume(SetRetain), volume(retained, foreseen))
	expect(t, "the same claim", RetainedByBastide(volume(SetRetain)), true)
	expect(t, "a later claim", RetainedByBastide(volume(SetRetain, reclaimed)), false)
	expect(t, "retained by a person", RetainedByBastide(volume(retained)), false)
	expect(t, "without a claim", RetainedByBastide(volume(retained, unclaimed)), false)
}

func TestBindLeavesOutForeignAndEphemeralVolumes(t *testing.T) {
	ownedBy := func(kind, name string, controller bool) *core.PersistentVolumeClaim {
		c := claim()
		c.Name = "web-data"
		c.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: name, Controller: &controller}}
		return c
	}

	for name, c := range map[string]struct {
		claim    *core.PersistentVolumeClaim
		volume   *core.PersistentVolume
		bindings int
	}{
		"bound":                       {claim(), volume(), 1},
		"the volume is missing":       {claim(), volume(named("other")), 0},
		"the volume of another claim": {claim(), volume(reclaimed), 0},
		"ephemeral":                   {ownedBy("Pod", "web", true), volume(), 0},
		"the pod is no controller":    {ownedBy("Pod", "web", false), volume(), 1},
		"not named after the pod":     {ownedBy("Pod", "we", true), volume(), 1},
		"of a StatefulSet":            {ownedBy("StatefulSet", "web", true), volume(), 1},
	} {
		expect(t, name+": bindings", len(Bind([]core.PersistentVolumeClaim{*c.claim}, []core.PersistentVolume{*c.volume})), c.bindings)
	}
}

func TestMountedBy(t *testing.T) {
	for mounted, want := range map[string]bool{"shop/data": true, "shop/other": false, "other/data": false} {
		pod := core.Pod{Spec: core.PodSpec{Volumes: make([]core.Volume, 1)}}
		pod.Namespace = path.Dir(mounted)
		pod.Spec.Volumes[0].PersistentVolumeClaim = &core.PersistentVolumeClaimVolumeSource{ClaimName: path.Base(mounted)}

		expect(t, "a pod with "+mounted, Binding{Claim: *claim()}.MountedBy(pod), want)
	}
}

func TestUnusedSince(t *testing.T) {
	changedEarlier := func(v *core.PersistentVolume) { v.Status.LastPhaseTransitionTime = &metav1.Time{Time: start.Add(-day)} }
	dated := volume(onHold, marked, keptSince(date))

	expect(t, "dated earlier", UnusedSince(dated, start.Add(time.Second)), true)
	expect(t, "dated at that time", UnusedSince(dated, start), false)
	expect(t, "released earlier", UnusedSince(volume(released, changedEarlier, marked, keptSince(date)), start), true)
	expect(t, "released at an unknown time", UnusedSince(volume(released), start), false)
	expect(t, "held, and bound earlier", UnusedSince(volume(onHold, changedEarlier), start), false)
}
