package estate

import (
	"slices"
	"strings"
	"testing"
)

func TestProxyAmongTenants(t *testing.T) {
	const (
		private = "private"
		box     = "{name: box, count: 2, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]"
		web     = "{name: web, count: 1, type: PLAY2-MICRO"
		taint   = ", taints: [{key: a, effect: NoSchedule}]"
		alone   = "[" + box + "}]"
		both    = "[" + box + "}, " + web + "}]"
		own     = "{name: own, count: 1, type: PLAY2-MICRO}"
		withOwn = "[" + box + "}, " + own + "]"
	)
	toWeb, removed := []string{"edge.pools", "[web]"}, []string{"edge.pools", "(removed)"}
	for _, c := range []struct {
		mode, pools string
		changes     []string
		apart       bool
		hint        string
		advised     []string
	}{
		{private, alone, nil, false, own, []string{"pools", withOwn}},
		{private, "[" + box + "}, {name: web, count: 0, type: PLAY2-MICRO}]", nil, false, own, []string{"pools", withOwn}},
		{mode: private, pools: both, apart: true},
		{mode: private, pools: alone, changes: []string{"controlPlane.workloads", "true"}, apart: true},
		{mode: private, pools: "[" + box + taint + "}, " + web + taint + "}]"},
		{private, "[" + box + "}, " + web + taint + "}]", nil, false, "`pools: [web]`", toWeb},
		{private, both, []string{"edge.pools", "[box, web]"}, false, "`pools: [web]`", toWeb},
		{private, alone, []string{"edge.pools", "[box]", "controlPlane.workloads", "true"}, false, "remove edge.pools, and it runs", removed},
		{ModePublic, alone, []string{"edge.pools", "[box]"}, false, "`pools: [own]`", []string{"pools", withOwn, "edge.pools", "[own]"}},
		{mode: ModePublic, pools: both, changes: []string{"edge.pools", "[box]", "edge.proxy", "cilium"}},
		{ModePublic, both, []string{"edge.pools", "[box]"}, false, "`pools: [web]`", toWeb},
		{ModePublic, alone, []string{"edge.pools", "[box]", "edge.onControlPlane", "true"}, false, "remove edge.pools, and it runs", removed},
		{ModePublic, alone, []string{"edge.pools", "[box]", "controlPlane.workloads", "true"}, false, "`onControlPlane: true`",
			[]string{"edge.pools", "(removed)", "edge.onControlPlane", "true"}},
	} {
		judge := func(more ...string) (apart bool, hint string) {
			e, err := Parse(FileName, withHosts(t, c.mode, slices.Concat([]string{"pools", c.pools, "tenants", "{pools: [box]}"}, c.changes, more)...))
			if err != nil {
				t.Fatalf("%+v: %v", c, err)
			}
			for _, w := range e.Warnings() {
				if strings.Contains(w.What, "the tenants' pool box") {
					hint = w.Hint
				}
			}
			return e.ProxyApart(), hint
		}
		if apart, hint := judge(); apart != c.apart || (hint == "") != (c.hint == "") || !strings.Contains(hint, c.hint) {
			t.Errorf("%+v: apart %t, hint %q", c, apart, hint)
		}
		if _, hint := judge(c.advised...); hint != "" {
			t.Errorf("%+v: after the advice: %s", c, hint)
		}
	}
}

func TestTenantsPoolWithoutATaint(t *testing.T) {
	const box, web = "{name: box, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]", "{name: web, count: 1, type: PLAY2-MICRO"
	advice := func(pools string) string {
		e, err := Parse(FileName, withHosts(t, "private", "pools", pools, "tenants", "{pools: [box]}"))
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range e.Warnings() {
			if strings.Contains(w.What, "next to those of tenants") {
				return strings.Split(w.Hint, "`")[1]
			}
		}
		return ""
	}
	taint := advice("[" + box + "}, " + web + "}]")
	if taint == "" {
		t.Fatal("no warning")
	}
	for _, pools := range []string{"[" + box + ", " + taint + "}, " + web + "}]", "[" + box + "}]", "[" + box + "}, " + web + ", " + taint + "}]"} {
		if advice(pools) != "" {
			t.Errorf("a warning for %s", pools)
		}
	}
}

func TestProxyNodes(t *testing.T) {
	const pools = "[{name: box, count: 2, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]}, {name: web, count: 1, type: PLAY2-MICRO}," +
		" {name: far, count: 4, type: PLAY2-MICRO, taints: [{key: a, effect: NoSchedule}]}]"
	for want, changes := range map[int][]string{
		3: nil,
		1: {"tenants", "{pools: [box]}"},
		4: {"edge.pools", "[far]"},
		6: {"controlPlane.count", "3", "controlPlane.workloads", "true"},
	} {
		e, err := Parse(FileName, withHosts(t, "private", append([]string{"pools", pools}, changes...)...))
		if err != nil {
			t.Fatal(err)
		}
		if got := len(e.ProxyNodes()); got != want {
			t.Errorf("%v: %d nodes, want %d", changes, got, want)
		}
	}
}
