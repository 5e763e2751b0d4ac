package reclaim

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	day       = 24 * time.Hour
	date      = "2026-03-01T12:00:00Z"
	volumeURI = "/api/v1/persistentvolumes/pv"
)

// start is date as a time.
var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// fakeAPI is a Kubernetes API without controllers, so an object stays in whatever state a test gives it.
type fakeAPI struct {
	t        *testing.T
	client   *kube.Client
	objects  map[string][]byte // by path
	failures map[string]int    // the status of a call, such as "GET /api/v1"
	calls    map[string]int
	before   func(call string) // runs before each answer

	mu sync.Mutex
}

func newAPI(t *testing.T) *fakeAPI {
	t.Helper()
	f := &fakeAPI{t: t, objects: map[string][]byte{}, failures: map[string]int{}, calls: map[string]int{}, before: func(string) {}}
	f.objects["/api/v1"] = []byte(`{"resources": [{"name": "namespaces", "kind": "Namespace"},
		{"name": "configmaps", "kind": "ConfigMap", "namespaced": true}]}`)

	var err error
	f.client, err = kube.New("http://127.0.0.1", f, time.Hour)
	noError(t, err)
	return f
}

func (f *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	call := r.Method + " " + r.URL.Path
	f.calls[call]++
	f.before(call)

	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	switch uri := r.URL.Path; {
	case f.failures[call] != 0:
		w.WriteHeader(f.failures[call])
	case uri == "/api/v1/persistentvolumes", uri == kube.PersistentVolumeClaims.Path(), uri == kube.Namespaces.Path():
		w.Body.WriteString(f.list(uri))
	case f.objects[uri] == nil:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodPatch:
		w.WriteHeader(f.patch(r))
	default:
		w.Body.Write(f.objects[uri])
	}
	return w.Result(), nil
}

func (f *fakeAPI) list(uri string) string {
	var items []string
	for _, key := range slices.Sorted(maps.Keys(f.objects)) {
		if path.Dir(key) == uri {
			items = append(items, string(f.objects[key]))
		}
	}
	return `{"items": [` + strings.Join(items, ",") + `]}`
}

func (f *fakeAPI) patch(r *http.Request) (status int) {
	patch, err := io.ReadAll(r.Body)
	noError(f.t, err)
	old := f.objects[r.URL.Path]
	merged, err := jsonpatch.MergePatch(old, patch)
	noError(f.t, err)

	if decode(f.t, merged).ResourceVersion != decode(f.t, old).ResourceVersion {
		return http.StatusConflict
	}
	f.objects[r.URL.Path] = merged
	return http.StatusOK
}

func (f *fakeAPI) put(collection string, o metav1.Object) {
	f.objects[collection+"/"+o.GetName()] = encode(f.t, o)
}

// bind stores a claim, and a volume of the same name.
func (f *fakeAPI) bind(c *core.PersistentVolumeClaim) {
	c.Spec.VolumeName = c.Name
	f.put("/api/v1/persistentvolumeclaims", c)
	f.put("/api/v1/persistentvolumes", volume(named(c.Name)))
}

func (f *fakeAPI) applyPolicy(annotations map[string]string) {
	f.put(path.Dir("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/"+PolicyName),
		&metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: PolicyName, Annotations: annotations}})
}

func (f *fakeAPI) stored(name string) *core.PersistentVolume {
	return decode(f.t, f.objects["/api/v1/persistentvolumes/"+name])
}

func encode(t *testing.T, o metav1.Object) []byte {
	t.Helper()
	text, err := json.Marshal(o)
	noError(t, err)
	return text
}

func decode(t *testing.T, text []byte) (v *core.PersistentVolume) {
	t.Helper()
	noError(t, json.Unmarshal(text, &v))
	return v
}

// claim returns shop/data, which is bound to the result of volume.
func claim() *core.PersistentVolumeClaim {
	return &core.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data", UID: "uid"},
		Spec:       core.PersistentVolumeClaimSpec{VolumeName: "pv"},
	}
}

func claimWith(change func(*core.PersistentVolumeClaim)) *core.PersistentVolumeClaim {
	c := claim()
	change(c)
	return c
}

func terminating(c *core.PersistentVolumeClaim) { c.DeletionTimestamp = &metav1.Time{Time: start} }

// trait is a difference from a bound volume of Block Storage that has the reclaim policy Delete.
type trait func(*core.PersistentVolume)

func volume(traits ...trait) *core.PersistentVolume {
	v := &core.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv", ResourceVersion: "1"}}
	v.Spec.CSI = &core.CSIPersistentVolumeSource{Driver: Driver, VolumeHandle: "fr-par-1/id"}
	v.Spec.ClaimRef = &core.ObjectReference{Namespace: "shop", Name: "data", UID: "uid"}
	v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimDelete
	v.Status.Phase = core.VolumeBound

	for _, add := range traits {
		add(v)
	}
	return v
}

func waiting(traits ...trait) Waiting { return Waiting{*volume(append([]trait{onHold}, traits...)...)} }

func onHold(v *core.PersistentVolume)      { v.Status.Phase = waitingPhase }
func released(v *core.PersistentVolume)    { v.Status.Phase = core.VolumeReleased }
func failed(v *core.PersistentVolume)      { v.Status.Phase = core.VolumeFailed }
func deleted(v *core.PersistentVolume)     { v.DeletionTimestamp = &metav1.Time{Time: start} }
func unclaimed(v *core.PersistentVolume)   { v.Spec.ClaimRef = nil }
func reclaimed(v *core.PersistentVolume)   { v.Spec.ClaimRef.UID = "later" }
func otherDriver(v *core.PersistentVolume) { v.Spec.CSI.Driver = "nfs.csi.k8s.io" }
func noDriver(v *core.PersistentVolume)    { v.Spec.CSI = nil }
func retained(v *core.PersistentVolume)    { v.Spec.PersistentVolumeReclaimPolicy = "Retain" }

func named(name string) trait { return func(v *core.PersistentVolume) { v.Name = name } }

func annotated(key, value string) trait {
	return func(v *core.PersistentVolume) { metav1.SetMetaDataAnnotation(&v.ObjectMeta, key, value) }
}

// The annotations are spelled out, because clusters store them.
var (
	marked    = annotated("bastide/deleted-claim", "uid")
	discarded = annotated("bastide/discard", "uid")
	foreseen  = annotated("bastide/retained-for", "uid")
	replaced  = annotated("bastide/replaced", "Delete")
)

func keptSince(text string) trait { return annotated("bastide/kept-since", text) }
func keptFor(text string) trait   { return annotated("bastide/keep-for", text) }
func withQuota(text string) trait { return annotated("bastide/tenant-storage", text) }

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func expectVolume(t *testing.T, what string, got, want *core.PersistentVolume) {
	t.Helper()
	expect(t, what+": reclaim policy", got.Spec.PersistentVolumeReclaimPolicy, want.Spec.PersistentVolumeReclaimPolicy)
	expect(t, what+": annotations", got.Annotations, want.Annotations)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
}
