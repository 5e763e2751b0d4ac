package edge

import (
	"fmt"
	"testing"
)

func TestThePodsThatServeAHost(t *testing.T) {
	const (
		first   = `{"targetRef": {"kind": "Pod", "name": "site-1"}}`
		unready = `{"targetRef": {"kind": "Pod", "name": "site-2"}, "conditions": {"ready": false}}`
		once    = "[{h0.example.com web/site [web/site-1] map[]}]"
	)
	for name, c := range map[string]struct{ endpoints, want string }{
		"a pod that is not ready":        {first + "," + unready, once},
		"a pod with two addresses":       {first + "," + first, once},
		"no ready pod":                   {unready, "[]"},
		"an address outside the cluster": {first + ", {}", "[]"},
	} {
		s := newShop(t, 1)
		s.addPath("/api", "site")
		s.addPath("/old", "gone")
		s.edit("endpointslices", `"endpoints": [{}]`, `"endpoints": [`+c.endpoints+`]`)
		api, err := s.connect()
		if err != nil {
			t.Fatal(err)
		}

		all, err := ReadServing(t.Context(), api, s.check.Estate)
		if got := fmt.Sprint(all); err != nil || got != c.want {
			t.Errorf("%s: got %s and %v, want %s", name, got, err, c.want)
		}
	}
}
