package reclaim

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

func TestRetainChangesOnlyWhatItHasTo(t *testing.T) {
	saved := volume(retained, foreseen)
	for name, c := range map[string]struct {
		volume, want *core.PersistentVolume
		policy       bool
		patches      int
	}{
		"bound":                      {volume: volume(), want: saved, patches: 1},
		"under the admission policy": {volume: volume(), policy: true, want: saved, patches: 1},
		"retained by a person":       {volume: volume(retained), want: saved, patches: 1},
		"set back to Delete":         {volume: volume(foreseen), want: saved, patches: 1},
		"retained by bastide":        {volume: saved, want: saved},
		"deleted":                    {volume: volume(deleted), want: saved, patches: 1},
		"deleted and held":           {volume: volume(deleted), policy: true, want: volume()},
	} {
		f := newAPI(t)
		next := volume(named("next"))
		f.put("/api/v1/persistentvolumes", c.volume)
		f.put("/api/v1/persistentvolumes", next)
		if c.policy {
			f.applyPolicy(nil)
		}

		noError(t, Retain(t.Context(), f.client, []Binding{{*claim(), *c.volume}, {*claim(), *next}}))

		expectVolume(t, name, f.stored("pv"), c.want)
		expectVolume(t, name+": the next volume", f.stored("next"), saved)
		expect(t, name+": patches", f.calls["PATCH "+volumeURI], c.patches)
	}
}

func TestRetainFailsOnlyIfAVolumeWouldBeLost(t *testing.T) {
	retain := func(v *core.PersistentVolume, status int) error {
		f := newAPI(t)
		f.failures["PATCH "+volumeURI] = status
		return Retain(t.Context(), f.client, []Binding{{*claim(), *v}})
	}

	expect(t, "the volume is gone", retain(volume(), http.StatusNotFound), nil)
	expect(t, "only the mark is refused", retain(volume(retained), http.StatusForbidden), nil)

	err := retain(volume(), http.StatusForbidden)
	if !errors.As(err, new(*RetainError)) || !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "shop/data") {
		t.Errorf("got %v, want a RetainError with the refusal and the claim shop/data", err)
	}
}

func TestRetainTerminatingLeavesOtherClaimsAlone(t *testing.T) {
	f := newAPI(t)
	f.bind(claimWith(func(c *core.PersistentVolumeClaim) { c.Name = "stays" }))
	_, err := RetainTerminating(t.Context(), f.client)
	noError(t, err)
	expect(t, "calls without a terminating claim", f.calls, map[string]int{"GET " + kube.PersistentVolumeClaims.Path(): 1})

	f.bind(claimWith(terminating))
	found, err := RetainTerminating(t.Context(), f.client)
	noError(t, err)
	expect(t, "claims", fmt.Sprint(found), "[shop/data]")
	expectVolume(t, "the terminating claim", f.stored("data"), volume(retained, foreseen))
	expectVolume(t, "the other claim", f.stored("stays"), volume())
}

func TestRetainTerminatingFailsIfAnyCallFails(t *testing.T) {
	for _, call := range []string{"GET " + "/api/v1/persistentvolumeclaims", "GET " + "/api/v1/persistentvolumes",
		"PATCH " + "/api/v1/persistentvolumes/data"} {
		f := newAPI(t)
		f.bind(claimWith(terminating))
		f.failures[call] = http.StatusForbidden

		if _, err := RetainTerminating(t.Context(), f.client); !apierrors.IsForbidden(err) {
			t.Errorf("%s is refused: got %v, want that refusal", call, err)
		}
	}
}

func TestSaveFirstNamesOnlyVolumesThatWouldBeLost(t *testing.T) {
	do := SaveFirst([]Binding{
		{*claimWith(terminating), *volume(named("at-risk"))},
		{*claimWith(terminating), *volume(named("safe"), retained)},
		{*claim(), *volume(named("in-use"))},
	})

	for name, want := range map[string]bool{"at-risk": true, "safe": false, "in-use": false} {
		expect(t, "the advice patches "+name, strings.Contains(do.Text, "patch persistentvolume "+name), want)
	}
}

func TestWarningSaysHowToGetTheClaimBack(t *testing.T) {
	const want = "--namespace shop --claim data --volume pv"
	if got := (Binding{*claim(), *volume()}).Warning(); !strings.Contains(got, want) {
		t.Errorf("got %q, want a command with %q", got, want)
	}
}

func TestRetainLeavesADeletedVolumeAloneIfThePolicyCannotBeRead(t *testing.T) {
	for status, patches := range map[int]int{http.StatusBadRequest: 0, http.StatusForbidden: 1} {
		f := newAPI(t)
		f.put("/api/v1/persistentvolumes", volume(deleted))
		f.applyPolicy(nil)
		f.failures["GET "+"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/"+PolicyName] = status

		err := Retain(t.Context(), f.client, []Binding{{*claim(), *volume(deleted)}})

		expect(t, http.StatusText(status)+": patches", f.calls["PATCH "+volumeURI], patches)
		expect(t, http.StatusText(status)+": it fails", err != nil, patches == 0)
	}
}
