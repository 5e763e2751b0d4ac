package estate

import (
	"slices"
	"strings"
	"testing"
)

func TestKataThatNoNodeCanRunGetsAWarning(t *testing.T) {
	t.Parallel()
	const (
		gVisor  = ", extensions: [siderolabs/gvisor]"
		both    = ", extensions: [siderolabs/gvisor, siderolabs/kata-containers]"
		kvm     = `, labels: {bastide/kvm: "yes"}`
		inImage = "[siderolabs/gvisor, siderolabs/kata-containers]"
	)
	pools := func(a, b string) string {
		return "[{name: a, type: PLAY2-MICRO, count: " + a + "}, {name: b, type: PLAY2-MICRO, count: " + b + "}]"
	}
	for name, c := range map[string]struct {
		pools string
		more  []string
		want  string
	}{
		"no Kata":       {pools("1"+gVisor, "1"), nil, ""},
		"no label":      {pools("1", "1"+both), nil, `pools[1].labels: has no bastide/kvm: "yes"`},
		"the label":     {pools("1"+both, "1"+both+kvm), nil, ""},
		"another value": {pools("1", "1"+both+`, labels: {bastide/kvm: "true"}`), nil, "pools[1].labels"},
		"another pool":  {pools("1"+kvm, "1"+both), nil, "pools[1].labels"},
		"no nodes":      {pools("1"+both, "0"+both+kvm), nil, "pools[1].count: is 0"},
		"on demand":     {pools("1", "0, maxCount: 1"+both+kvm), nil, ""},
		"in each image": {pools("1", "1"), []string{"talos.extensions", inImage}, "pools[0].labels"},
		"no add-on":     {pools("1", "1"+both), []string{"addons", "{sandbox: {enabled: false}}"}, ""},
		"tenants' pool": {pools("1"+both+kvm, "1"+both), []string{"tenants", "{pools: [b]}"}, "no node of the tenants"},
		"not theirs":    {pools("1"+both+kvm, "1"+gVisor), []string{"tenants", "{pools: [b]}"}, ""},
		"control plane": {"[]", []string{"talos.extensions", inImage, "controlPlane.workloads", "true"},
			"controlPlane.labels"},
	} {
		changes := append([]string{"talos", "{version: v1.14.1}", "pools", c.pools}, c.more...)
		e := exampleWith(t, "minimal", changes...)
		ofKata := func() Problems {
			return slices.DeleteFunc(e.Warnings(), func(w Problem) bool { return w.subjects != RuntimeKata })
		}
		got := ofKata()
		if (len(got) == 0) != (c.want == "") || (len(got) > 0 && !strings.Contains(got.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
		for _, w := range got {
			e.Acknowledged = w.entries()
		}
		if left := ofKata(); len(left) > 0 {
			t.Errorf("%s: %v leaves %v", name, e.Acknowledged, left)
		}
	}
}
