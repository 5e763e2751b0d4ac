package cnpg

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

// shop is an API server with the database pg. Its status names pg-1, but pg-2 wrote last.
type shop struct {
	t        *testing.T
	api      *kube.Client
	manifest string
	objects  map[string]*kube.Object // by name
	writes   []string

	calls     int
	stopAt    int  // the call at which the run is interrupted; 0 for none
	arrives   bool // that call still takes effect
	interrupt context.CancelFunc
}

func newShop(t *testing.T, spec string, exists bool) *shop {
	w := &shop{t: t, manifest: databaseText(spec), objects: map[string]*kube.Object{}}
	database := parse(t, w.manifest)
	if exists {
		w.objects["pg"] = database
	}

	for _, name := range []string{"pg-1", "pg-2"} {
		w.objects[name] = &kube.Object{}
		w.objects[name].SetName(name)
		Label(w.objects[name], database)
	}

	var err error
	if w.api, err = kube.New("http://127.0.0.1", w, time.Minute); err != nil {
		t.Fatal(err)
	}
	return w
}

// RoundTrip answers a call, unless the run has been interrupted.
func (w *shop) RoundTrip(r *http.Request) (*http.Response, error) {
	w.calls++
	stopped := w.stopAt > 0 && w.calls >= w.stopAt
	answer := httptest.NewRecorder()
	if !stopped || (w.calls == w.stopAt && w.arrives) {
		w.serve(answer, r)
	}

	if stopped {
		w.interrupt()
		return nil, context.Canceled
	}
	return answer.Result(), nil
}

func (w *shop) serve(answer http.ResponseWriter, r *http.Request) {
	answer.Header().Set("Content-Type", "application/json")
	name := path.Base(strings.TrimSuffix(r.URL.Path, "/status"))
	body := &kube.Object{}
	if r.Body != nil {
		_ = json.NewDecoder(r.Body).Decode(&body.Object) // a DELETE might have an empty one
	}
	if r.Method != http.MethodGet {
		_, resource, _ := strings.Cut(r.URL.Path, "/shop/")
		w.writes = append(w.writes, r.Method+" "+resource)
	}

	encoder := json.NewEncoder(answer)
	switch {
	case r.Method == http.MethodPost && w.objects[body.GetName()] != nil:
		answer.WriteHeader(http.StatusConflict)
	case r.Method == http.MethodPost:
		w.objects[body.GetName()] = body
	case r.Method == http.MethodDelete:
		delete(w.objects, name)
	case r.Method == http.MethodPatch:
		merge(w.objects[name].Object, body.Object)
	case name == "v1":
		_ = encoder.Encode(metav1.APIResourceList{
			APIResources: []metav1.APIResource{{Name: "clusters", Kind: "Cluster", Namespaced: true}}})
	case name == "clusters":
		_ = encoder.Encode(map[string][]*kube.Object{"items": {w.objects["pg"]}})
	case name == "pg":
		_ = encoder.Encode(w.objects[name])
	default:
		_ = encoder.Encode(endedReader(name))
	}
}

// merge applies a JSON merge patch.
func merge(into, patch map[string]any) {
	for key, value := range patch {
		change, nested := value.(map[string]any)
		have, exists := into[key].(map[string]any)

		switch {
		case value == nil:
			delete(into, key)
		case nested && exists:
			merge(have, change)
		default:
			into[key] = value
		}
	}
}

// endedReader returns a pod that has read a control file. The timeline is the number of the instance.
func endedReader(name string) core.Pod {
	text := "Database system identifier:  7\nDatabase cluster state:  shut down\nLatest checkpoint location:  0/A0\n" +
		"Latest checkpoint's TimeLineID:  " + name[len(name)-1:]
	state := core.ContainerState{Terminated: &core.ContainerStateTerminated{Message: text}}
	return core.Pod{Status: core.PodStatus{Phase: core.PodSucceeded, ContainerStatuses: []core.ContainerStatus{{State: state}}}}
}

func (w *shop) claims() []metav1.Object {
	return []metav1.Object{w.objects["pg-1"].DeepCopy(), w.objects["pg-2"].DeepCopy()}
}

// swap takes the steps for a database that exists.
func (w *shop) swap(ctx context.Context) error {
	all, err := ForExisting(ctx, w.api, "shop", "test", w.claims())
	if err != nil {
		return err
	}

	s := all[0]
	if s.NeedsFence(s.Claims) {
		if err := s.Fence(ctx); err != nil {
			return err
		}
	}
	if err := s.Pause(ctx); err != nil {
		return err
	}

	_, err = s.Start(ctx)
	return err
}

// recreate takes the steps for a database that is missing, or that an earlier run has created.
func (w *shop) recreate(ctx context.Context) error {
	if w.objects["pg"] == nil {
		s := ForMissing(w.api, "test", parse(w.t, w.manifest))
		s.Claims = w.claims()
		s.FromPoint = []string{"pg-1"}
		unstructured.RemoveNestedField(s.Object.Object, "status")

		if _, err := s.Elect(ctx); err != nil {
			return err
		}
		if err := s.PrepareManifest(func(...string) {}); err != nil {
			return err
		}
		if err := w.api.Post(ctx, clusters.In("shop").Path(), s.Object); err != nil {
			return err
		}
	}

	live, _, err := List(ctx, w.api, "shop", "test")
	if err != nil || !live[0].Paused() {
		return err
	}
	return Sequence{Database: live[0]}.ResumeWithoutFailover(ctx)
}

// ending is what the operator finds after a run.
type ending struct {
	primary, labelled, phase string
	fenced, stopped, marked  bool
	objects                  int
}

func (w *shop) ending() ending {
	database := w.objects["pg"]
	e := ending{fenced: isFenced(database), stopped: database.GetAnnotations()[loopAnnotation] != "", objects: len(w.objects)}
	_, e.marked = database.GetAnnotations()[pausedAnnotation]
	e.primary, _, _ = unstructured.NestedString(database.Object, "status", "targetPrimary")
	e.phase, _, _ = unstructured.NestedString(database.Object, "status", "phase")

	for _, claim := range w.claims() {
		if isPrimary(claim) {
			e.labelled += claim.GetName()
		}
	}
	return e
}

func TestAnInterruptedSequenceEndsLikeAWholeOne(t *testing.T) {
	for name, c := range map[string]struct {
		run             func(*shop, context.Context) error
		spec, primary   string
		exists, archive bool
	}{
		"existing":            {(*shop).swap, `{}`, "pg-2", true, false},
		"existing, archiving": {(*shop).swap, withStore, "pg-2", true, true},
		"missing":             {(*shop).recreate, `{}`, "", false, false},
		"missing, archiving":  {(*shop).recreate, withStore, "", false, true},
	} {
		want := ending{primary: c.primary, labelled: "pg-2", phase: restartPhase, fenced: c.archive, stopped: c.archive, objects: 3}
		whole := newShop(t, c.spec, c.exists)
		if err := c.run(whole, t.Context()); err != nil || whole.ending() != want {
			t.Fatalf("%s: ended with %+v (%v), want %+v", name, whole.ending(), err, want)
		}

		for i := range 2 * whole.calls {
			w := newShop(t, c.spec, c.exists)
			ctx, cancel := context.WithCancel(t.Context())
			w.stopAt = i/2 + 1
			w.arrives = i%2 == 1
			w.interrupt = cancel
			at := fmt.Sprintf("%s, interrupted at call %d (it arrives: %t)", name, w.stopAt, w.arrives)

			if err := c.run(w, ctx); err == nil {
				t.Errorf("%s: the run has succeeded", at)
			}
			if len(w.writes) > 0 && w.objects["pg"] != nil && !w.ending().stopped && w.ending() != want {
				t.Errorf("%s: the operator already acts on %+v", at, w.ending())
			}

			w.stopAt = 0
			if err := c.run(w, t.Context()); err != nil || w.ending() != want {
				t.Errorf("%s: the next run ended with %+v (%v), want %+v", at, w.ending(), err, want)
			}
		}
	}
}

func TestAnExistingDatabaseGetsItsStepsInOrder(t *testing.T) {
	w := newShop(t, withStore, true)
	if err := w.swap(t.Context()); err != nil {
		t.Fatal(err)
	}

	want := []string{
		"PATCH clusters/pg", "PATCH clusters/pg",
		"POST pods", "DELETE pods/bastide-reads-pg-1", "POST pods", "DELETE pods/bastide-reads-pg-2",
		"PATCH persistentvolumeclaims/pg-1", "PATCH persistentvolumeclaims/pg-2",
		"PATCH clusters/pg/status", "PATCH clusters/pg/status", "PATCH clusters/pg",
	}
	if !slices.Equal(w.writes, want) {
		t.Errorf("wrote %q, want %q", w.writes, want)
	}
}
