package estate

import "testing"

func TestNodeNames(t *testing.T) {
	for name, want := range map[string]struct {
		pool  string
		index int
	}{
		"shop-web-1": {"web", 1}, "shop-web-2-12": {"web-2", 12},
		"shop-cp-1": {ControlPlanePool, 1}, "shop-cp-0": {}, "shop-control-plane-1": {}, "shop-gateway": {}, "shop-api": {}, "shop-web-0": {}, "shop-web-01": {}, "shop-web--1": {"web-", 1},
		"shop-1": {}, "other-web-1": {}, "shop": {}, "": {}, "shop-web-+1": {},
	} {
		pool, index, ok := parseName("shop", name)
		if pool != want.pool || index != want.index || ok != (want.index > 0) {
			t.Errorf("%q: %q %d %v, want %+v", name, pool, index, ok, want)
		}
	}
}

// Names that count from 0 look like those that bastide gives to other nodes.
func TestNamesOfTheFileWin(t *testing.T) {
	e := &Estate{Name: "shop", ControlPlane: ControlPlane{Count: 1, Names: []string{"master"}},
		Pools: []Pool{{Name: "web", Count: 3, Names: []string{"shop-web-0", "shop-web-1"}}}}
	for i, want := range []string{"master", "shop-web-0", "shop-web-1", "shop-web-3"} {
		n := e.Nodes()[i]
		if pool, index, ok := e.ParseName(want); n.Name != want || !ok || pool != n.Pool || index != n.Index {
			t.Errorf("%s is number %d of %q, and the node is %+v", want, index, pool, n)
		}
	}
	for _, name := range []string{"shop-cp-1", "shop-web-2"} {
		if _, _, ok := e.ParseName(name); ok {
			t.Errorf("%s counts as a node, but another name has its place", name)
		}
	}
}
