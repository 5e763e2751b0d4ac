package reconcile

import (
	"errors"
	"strings"
	"testing"
)

func TestAnOrdinaryUpAsksScalewayOnlyIfAServiceWaitsWithoutALoadBalancer(t *testing.T) {
	served := func(w *world) { w.edit("services", `"spec"`, `"status": {"loadBalancer": {"ingress": [{}]}}, "spec"`) }

	for name, c := range map[string]struct {
		change             func(*world)
		annotated, renamed bool
	}{
		"it waits": {func(*world) {}, true, true},
		"the renaming was interrupted": {func(w *world) {
			w.edit("services", `id": ""`, `id": "zone/new", "`+adoptedBalancer+`": "zone/new"`)
		}, false, true},

		"it is served":             {served, false, false},
		"its load balancer starts": {func(w *world) { w.edit("services", `id": ""`, `id": "zone/other"`) }, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEdgeWorld(t)
			w.edit("services", "zone/gone", "")
			c.change(w)
			var heard string
			w.notice = func(text string) { heard += text }

			err := w.adoptDuring(t.Context(), func() error { return nil })
			if err != nil {
				t.Fatal(err)
			}

			annotated := strings.Contains(w.patched, balancerID+`":"zone/new"`)
			renamed := w.balancer.Name == "shop-"+restoredUID
			if annotated != c.annotated || renamed != c.renamed || (w.listings > 0) != c.renamed {
				t.Errorf("after %d listings, the patch is %q, and the name %s", w.listings, w.patched, w.balancer.Name)
			}
			if strings.Contains(heard, "warning") {
				t.Error(heard)
			}
		})
	}
}

func TestAnOrdinaryUpAdoptsWhileAStepWaits(t *testing.T) {
	w := newEdgeWorld(t)
	w.edit("services", "zone/gone", "")
	adopted := make(chan string, 1)
	w.notice = func(text string) { adopted <- text }
	failure := errors.New("the step fails")

	err := w.adoptDuring(t.Context(), func() error {
		<-adopted
		return failure
	})

	if !errors.Is(err, failure) || !strings.Contains(w.patched, "zone/new") {
		t.Errorf("the patch is %q, and the error %v", w.patched, err)
	}
}
