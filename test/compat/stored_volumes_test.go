package compat

import (
	"encoding/json"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// stored reads a JSON file of a release.
func stored[T any](t *testing.T, r release, name string) (value T) {
	t.Helper()
	check(t, json.Unmarshal(read(t, r.stored+name), &value))
	return value
}

// serveKubernetes returns a client of a mock API server.
func serveKubernetes(t *testing.T, handler http.Handler) *kube.Client {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)

	api, err := kube.New(server.URL, server.Client().Transport, math.MaxInt64)
	check(t, err)
	return api
}

// replayVolume returns a cluster that has one stored volume, the binding of the admission policy, and no claim.
func (r release) replayVolume(t *testing.T, stage string) *kube.Client {
	routes := http.NewServeMux()
	for path, body := range map[string]string{
		"/api/v1/persistentvolumes":      `{"items":[` + string(read(t, r.stored+"volumes/"+stage+".json")) + `]}`,
		"/api/v1/persistentvolumeclaims": `{"items":[]}`,

		"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/bastide-keep-deleted": string(
			read(t, r.stored+"cluster/binding.json")),
	} {
		routes.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	}
	return serveKubernetes(t, routes)
}

func TestStoredVolumesKeepTheirMarks(t *testing.T) {
	forEach(t, withKeptVolumes, func(t *testing.T, r release) {
		settings, err := reclaim.ReadSettings(t.Context(), r.replayVolume(t, "held"))
		check(t, err)

		got := offers{}
		got.leaves("settings", reflect.ValueOf(settings))
		for _, stage := range []string{"held", "dated", "tenant", "forever", "discarded", "replaced"} {
			volumes, _, err := reclaim.List(t.Context(), r.replayVolume(t, stage))
			check(t, err)
			got.volume(stage, volumes, settings)
		}

		got.includes(t, r, "volumes")
	})
}

func TestStoredNeedStopsTheTimeOfAVolume(t *testing.T) {
	got := offers{}
	for _, stage := range []string{"needed", "was-needed"} {
		volume := stored[core.PersistentVolume](t, seventh, "volumes/"+stage+".json")
		got.volume(stage, []core.PersistentVolume{volume}, reclaim.Settings{})
		got.add("%s: need %q", stage, reclaim.Waiting{PersistentVolume: volume}.Need())
	}

	got.includes(t, seventh, "volumes")
}

// volume adds what the marks of the only volume mean.
func (o offers) volume(stage string, volumes []core.PersistentVolume, settings reclaim.Settings) {
	v := &volumes[0]
	state := reclaim.StateOf(v)
	o.add("%s: kept %t, replaced %t, marked %t", stage, state.Kept(), state == reclaim.Replaced, reclaim.IsMarked(v))
	o.add("%s: waiting %t, reclaim policy in use %s", stage, reclaim.IsWaiting(v), reclaim.PolicyInUse(v))

	for _, w := range reclaim.WaitingIn(volumes) {
		o.add("%s: claim %s, %d bytes, began empty %t", stage, w.Claim(), w.Size(), w.BeganEmpty())
		o.add("%s: kept since %s, forever %t", stage, w.Since(), w.KeptForever())
		o.add("%s: expires %s, even if the file says one hour", stage, w.Expires(time.Hour))
		o.add("%s: quota %d", stage, w.Quota(settings))
	}
}

func TestStoredClaimRestoreIsRemembered(t *testing.T) {
	forEach(t, withKeptVolumes, func(t *testing.T, r release) {
		restores := loss.Restores{Notes: stored[core.Namespace](t, r, "cluster/kube-system.json").Annotations,
			Cluster: loss.RestoreInMark(stored[core.ConfigMap](t, r, "restores/mark.json").Data)}

		got := offers{}
		for _, claim := range []string{"data-store-0", "data-store-1"} {
			last := restores.Of(loss.Subject{Namespace: "shop", Name: claim})
			got.add("%s: from the point %q, at %s", claim, last.Point, last.At)
		}

		got.includes(t, r, "last-restores")
	})
}
