package reclaim

import (
	"net/http"
	"testing"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

func TestListShowsWhichVolumesHaveLostTheirClaim(t *testing.T) {
	choosing := func(name string) *core.PersistentVolumeClaim {
		return claimWith(func(c *core.PersistentVolumeClaim) { c.Spec.VolumeName = name })
	}
	ofVerify := func(v *core.PersistentVolume) { v.Spec.ClaimRef.Namespace = "bastide-verify-1" }

	for name, c := range map[string]struct {
		volume   *core.PersistentVolume
		claim    *core.PersistentVolumeClaim
		noPolicy bool
		want     core.PersistentVolumePhase
	}{
		"bound":                        {volume: volume(), claim: claim(), want: core.VolumeBound},
		"the claim is about to bind":   {volume: volume(), claim: choosing(""), want: core.VolumeBound},
		"the claim has another volume": {volume: volume(), claim: choosing("other"), want: waitingPhase},
		"the claim has another UID":    {volume: volume(reclaimed), claim: claim(), want: waitingPhase},
		"the claim is gone":            {volume: volume(), want: waitingPhase},
		"no admission policy":          {volume: volume(), noPolicy: true, want: core.VolumeReleased},
		"a volume of verify":           {volume: volume(ofVerify), want: core.VolumeReleased},
		"released":                     {volume: volume(released), want: core.VolumeReleased},
		"failed":                       {volume: volume(failed), want: core.VolumeFailed},
		"never claimed":                {volume: volume(unclaimed), want: core.VolumeBound},
		"another driver":               {volume: volume(otherDriver), want: core.VolumeBound},
		"no driver":                    {volume: volume(noDriver), want: core.VolumeBound},
	} {
		f := newAPI(t)
		f.put("/api/v1/persistentvolumes", c.volume)
		if c.claim != nil {
			f.put("/api/v1/persistentvolumeclaims", c.claim)
		}
		if !c.noPolicy {
			f.applyPolicy(nil)
		}

		volumes, _, err := List(t.Context(), f.client)

		noError(t, err)
		expect(t, name, volumes[0].Status.Phase, c.want)
	}
}

func TestListFindsAClaimThatIsNewerThanItsFirstListing(t *testing.T) {
	f := newAPI(t)
	f.put("/api/v1/persistentvolumes", volume())
	f.before = func(string) {
		if f.calls["GET "+"/api/v1/persistentvolumeclaims"] == 2 {
			f.put("/api/v1/persistentvolumeclaims", claim())
		}
	}

	volumes, claims, err := List(t.Context(), f.client)

	noError(t, err)
	expect(t, "phase", volumes[0].Status.Phase, core.VolumeBound)
	expect(t, "claims", len(claims), 1)
}

func TestListReadsOnceIfEveryVolumeHasItsClaim(t *testing.T) {
	f := newAPI(t)
	f.bind(claim())

	_, _, err := List(t.Context(), f.client)

	noError(t, err)
	expect(t, "calls", f.calls, map[string]int{"GET " + kube.PersistentVolumeClaims.Path(): 1, "GET " + kube.PersistentVolumes.Path(): 1})
}

func TestListFailsIfAnyCallFails(t *testing.T) {
	for _, c := range []struct {
		uri string
		nth int
	}{{"/api/v1/persistentvolumes", 1}, {"/api/v1/persistentvolumeclaims", 1}, {"/api/v1/persistentvolumeclaims",
		2}, {"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/" + PolicyName, 1}} {
		f := newAPI(t)
		f.put("/api/v1/persistentvolumes", volume())
		f.before = func(call string) {
			clear(f.failures)
			if call == "GET "+c.uri && f.calls[call] == c.nth {
				f.failures[call] = http.StatusForbidden
			}
		}

		if _, _, err := List(t.Context(), f.client); !apierrors.IsForbidden(err) {
			t.Errorf("call %d to %s is refused: got %v, want that refusal", c.nth, c.uri, err)
		}
	}
}
