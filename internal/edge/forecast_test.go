package edge

import (
	"reflect"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
	"bastide/internal/plan"
)

func TestThePlanNamesTheHostsThatGoDown(t *testing.T) {
	const first, second = `{"targetRef": {"name": "a"}}`, `{"targetRef": {"name": "b"}}`
	const proxy = `, {"metadata": {"namespace": "bastide-edge", "labels": {"kubernetes.io/service-name": "edge"}}, "endpoints": [` + first + `]}`
	down := plan.Outage("requests to", []string{"h0.example.com"})

	for name, c := range map[string]struct {
		endpoints string
		stopsIn   string // the namespace whose pod "a" stops
		want      plan.Stake
	}{
		"its only pod":              {first, "web", down},
		"one of its two pods":       {first + "," + second, "web", plan.Stake{}},
		"its only ready pod":        {first + `, {"conditions": {"ready": false}}`, "web", down},
		"its only pod moves":        {`{"nodeName": "web-1"}`, "web", plan.Outage(untilMoved, []string{"h0.example.com"})},
		"another application":       {first, "blog", plan.Stake{}},
		"it is down already":        {"", "web", plan.Stake{}},
		"the only proxy":            {first + "," + second, "bastide-edge", down},
		"a listing that has failed": {"}", "web", plan.Outage("possibly hosts that depend on", []string{"web-1"})},
	} {
		s := newShop(t, 1)
		s.edit("endpointslices", `"endpoints": [{}]`, `"endpoints": [`+c.endpoints+`]`)
		s.objects["endpointslices"] += proxy
		s.objects["services"] = `{"metadata": {"namespace": "bastide-edge", "name": "edge"}, "spec": {"type": "LoadBalancer"}}`
		api, err := s.connect()
		if err != nil {
			t.Fatal(err)
		}

		router := &Router{Estate: s.check.Estate, Cluster: Cluster{Observed: func() []kube.Node { return []kube.Node{{Name: "web-1"}} }}}
		got := router.Forecast(t.Context(), api).Without("web-1", []types.NamespacedName{{Namespace: c.stopsIn, Name: "a"}})
		if !reflect.DeepEqual(got.Losses, c.want.Losses) {
			t.Errorf("%s: the summary has %v, want %v", name, got.Losses, c.want.Losses)
		}
	}
}
