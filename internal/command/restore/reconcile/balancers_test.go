package reconcile

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/scaleway"
)

const (
	restoredUID = "11111111-1111-4111-8111-111111111111"
	newerUID    = "22222222-2222-4222-8222-222222222222"
)

func (w *world) Balancers(context.Context) ([]scaleway.Balancer, error) {
	w.listings++
	return []scaleway.Balancer{w.balancer, {ID: "other", Zone: "zone"}}, nil
}

func (w *world) RenameBalancer(_ context.Context, _ scaleway.Balancer, name string) error {
	if w.refusal == nil {
		w.balancer.Name = name
	}
	return w.refusal
}

// newEdgeWorld returns a restored Service whose load balancer is gone, while a newer one has its address.
func newEdgeWorld(t *testing.T) *world {
	w := newWorld(t)
	w.prefix = "shop-"
	w.balancer = scaleway.Balancer{ID: "new", Zone: "zone", Name: "shop-" + newerUID, Own: true,
		Public: map[string]string{"ip": "203.0.113.9"}, Private: []string{"inner"}}
	w.objects["services"] = `{"metadata": {"namespace": "a", "name": "edge", "uid": "` + restoredUID + `",
		"annotations": {"` + balancerID + `": "zone/gone", "` + balancerAnnotation + `ip-ids": "ip"}},
		"spec": {"type": "LoadBalancer"}}`
	return w
}

func TestAServiceGetsTheLoadBalancerThatHasItsAddress(t *testing.T) {
	edit := func(pairs ...string) func(*world) {
		return func(w *world) { w.objects["services"] = strings.NewReplacer(pairs...).Replace(w.objects["services"]) }
	}
	const reservation = `ip-ids": "ip"`
	rival := `, {"metadata": {"uid": "` + newerUID + `"}, "spec": {"type": "LoadBalancer"}}`

	for name, c := range map[string]struct {
		change             func(*world)
		annotated, renamed bool
	}{
		"recreated since":        {edit(), true, true},
		"newer than the backup":  {edit("zone/gone", ""), true, true},
		"paused since":           {edit(restoredUID, newerUID), true, false},
		"only the name is wrong": {edit("zone/gone", "zone/new"), false, true},
		"found by its name":      {edit("zone/gone", "", restoredUID, newerUID), false, false},
		"a private address":      {edit(reservation, `private-ip-ids": "inner"`), true, true},
		"a fixed address": {
			edit(reservation, `x": ""`, `"type"`, `"loadBalancerIP": "203.0.113.9", "type"`), true, true},

		"no reserved address":      {edit(reservation, `x": ""`), false, false},
		"another address":          {edit(reservation, `ip-ids": "free"`), false, false},
		"a second address":         {edit(reservation, `ip-ids": "ip,free"`), false, false},
		"it has another one":       {edit("zone/gone", "zone/other"), false, false},
		"of another controller":    {edit(`"type"`, `"loadBalancerClass": "x", "type"`), false, false},
		"it is not the estate's":   {func(w *world) { w.balancer.Own = false }, false, false},
		"it has a further address": {func(w *world) { w.balancer.Public["six"] = "2001:db8::1" }, false, false},
		"another Service has it":   {func(w *world) { w.objects["services"] += rival }, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEdgeWorld(t)
			c.change(w)

			_, err := w.adoptBalancers(t.Context())

			annotated := strings.Contains(w.patched, balancerID+`":"zone/new"`)
			renamed := w.balancer.Name == "shop-"+restoredUID
			if err != nil || annotated != c.annotated || renamed != c.renamed {
				t.Errorf("the patch is %q, the name %s, and the error %v", w.patched, w.balancer.Name, err)
			}
		})
	}
}

func TestAnAdoptionIsAwaitedAndItsRenamingRepeated(t *testing.T) {
	w := newEdgeWorld(t)
	w.edit("services", `"zone/gone"`, `"zone/new", "`+adoptedBalancer+`": "zone/new"`)
	want := func(text string, mismatches, listings int) {
		t.Helper()
		left, err := w.adoptBalancers(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		asExpected := len(left) == mismatches && strings.Contains(fmt.Sprint(left), text)
		if !asExpected || w.listings != listings {
			t.Errorf("after %d listings: %v", w.listings, left)
		}
	}

	w.refusal = errors.New("denied")
	want("will not be deleted with a/edge: denied", 2, 1)

	w.refusal = nil
	want("has not yet updated", 1, 2)

	w.edit("services", `"spec"`, `"status": {"loadBalancer": {"ingress": [{}]}}, "spec"`)
	want("", 0, 2)
}

func TestAServiceInTheSnapshotGetsTheLoadBalancerWithItsName(t *testing.T) {
	for name, c := range map[string]struct{ handle, reserved, want string }{
		"its load balancer is gone": {"zone/gone", "", "zone/new"},
		"it has another one":        {"zone/other", "", "zone/other"},
		"it would be replaced":      {"zone/gone", "released", "zone/gone"},
	} {
		s := &core.Service{Spec: core.ServiceSpec{Type: core.ServiceTypeLoadBalancer}}
		s.UID = newerUID
		s.Annotations = map[string]string{balancerID: c.handle, balancerAnnotation + "ip-ids": c.reserved}
		balancers, _ := newEdgeWorld(t).Balancers(t.Context())

		correctBalancer(service{s}, nil, func() []scaleway.Balancer { return balancers })

		if got := s.Annotations[balancerID]; got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAServiceInTheSnapshotGetsTheLoadBalancerWithItsPrivateAddress(t *testing.T) {
	rival := service{&core.Service{}}
	rival.UID = newerUID

	for name, c := range map[string]struct {
		handle string
		own    bool
		others []service
		want   string
	}{
		"its load balancer is gone": {"zone/gone", true, nil, "zone/new"},
		"it had none yet":           {"", true, nil, "zone/new"},
		"it has another one":        {"zone/other", true, nil, "zone/other"},
		"it is not the estate's":    {"zone/gone", false, nil, "zone/gone"},
		"another Service has it":    {"zone/gone", true, []service{rival}, "zone/gone"},
	} {
		s := &core.Service{Spec: core.ServiceSpec{Type: core.ServiceTypeLoadBalancer}}
		s.UID = restoredUID
		s.Annotations = map[string]string{balancerID: c.handle, balancerAnnotation + "private-ip-ids": "inner"}
		balancers, _ := newEdgeWorld(t).Balancers(t.Context())
		balancers[0].Own = c.own

		correctBalancer(service{s}, c.others, func() []scaleway.Balancer { return balancers })

		if got := s.Annotations[balancerID]; got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestASecondLoadBalancerThatLacksThePrivateAddressIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		fails  bool
		says   string
	}{
		"the estate has the address": {func(*world) {}, true, balancerID + "=zone/new"},
		"another owner has it":       {func(w *world) { w.balancer.Own = false }, false, "scw lb lb get new"},
		"the address is free":        {func(w *world) { w.balancer.Private = nil }, false, ""},
		"the advice was followed":    {func(w *world) { w.edit("services", "zone/other", "zone/new") }, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEdgeWorld(t)
			w.edit("services", `ip-ids": "ip"`, `private-ip-ids": "inner"`)
			w.edit("services", "zone/gone", "zone/other")
			c.change(w)

			for range 2 { // the Service must not count as checked
				left, err := w.adoptBalancers(t.Context())
				if err != nil {
					t.Fatal(err)
				}

				says := strings.Contains(fmt.Sprint(left), c.says) && (len(left) == 0) == (c.says == "")
				if fails := w.report(left) != nil; fails != c.fails || !says || w.patches > 0 {
					t.Errorf("after %d patches: %v", w.patches, left)
				}
			}
		})
	}
}
