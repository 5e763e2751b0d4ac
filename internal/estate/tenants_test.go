package estate

import (
	"os"
	"strings"
	"testing"
)

// Each refusal has advice that makes the file valid.
func TestTenantsNeedASandboxAndCilium(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const gVisor, kata = ", extensions: [siderolabs/gvisor]", ", extensions: [siderolabs/kata-containers]"
	for _, c := range []struct{ pool, runtime, addons, advice string }{
		{"", "gvisor", "{}", "add extensions: [siderolabs/gvisor] to the pool"},
		{gVisor, "gvisor", "{}", ""},
		{gVisor, "kata", "{}", "add extensions: [siderolabs/kata-containers] to the pool"},
		{kata, "kata", "{}", `add labels: {bastide/kvm: "yes"} to the pool`},
		{kata + `, labels: {bastide/kvm: "yes"}`, "kata", "{}", ""},
		{gVisor + ", labels: {bastide/tenants: a}", "gvisor", "{}", "bastide sets it"},
		{gVisor, "gvisor", "{defaults: false}", "set addons.cilium.enabled to true"},
		{gVisor, "gvisor", "{defaults: false, cilium: {enabled: true}}", ""},
		{gVisor, "gvisor", "{sandbox: {enabled: false}}", "remove the line"},
	} {
		lines := "pools: [{name: a, count: 1, type: PLAY2-MICRO" + c.pool + "}]\ntenants: {pools: [a], runtime: " + c.runtime + "}\naddons: " +
			c.addons + "\n"
		e, err := Parse("estate.yaml", []byte(string(text)+lines))
		if (err == nil) != (c.advice == "") || (err != nil && !strings.Contains(err.Error(), c.advice)) {
			t.Errorf("%sgot %v, want %q", lines, err, c.advice)
		}
		if err != nil {
			continue
		}
		for _, n := range e.Nodes() {
			if (n.Labels[TenantNodeLabel] == "true") != (n.Pool == "a") || !e.Addons.Sandbox.On() {
				t.Errorf("%s%s has the labels %v; sandbox: %t", lines, n.Name, n.Labels, e.Addons.Sandbox.On())
			}
		}
	}
}

func TestTenantsAreWarnedOfCachedImagesOnAnOldKubernetes(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const tenants = "pools: [{name: a, count: 1, type: PLAY2-MICRO, extensions: [siderolabs/gvisor]}]\ntenants: {pools: [a], runtime: gvisor}\n"
	for _, c := range []struct {
		version, lines string
		warns          bool
	}{{"1.34.1", tenants, true}, {"1.35.0", tenants, false}, {"1.34.1", "", false}} {
		e, err := Parse("estate.yaml", []byte(strings.Replace(string(text), "1.36.3", c.version, 1)+c.lines))
		if err != nil {
			t.Fatal(err)
		}
		if got := e.Warnings().Error(); strings.Contains(got, "the images of others") != c.warns {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
