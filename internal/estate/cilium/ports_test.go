package cilium

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func withMetal(mode string, values m) *estate.Estate {
	e := estateWith("1.20.5", values)
	e.Network.Mode = mode
	e.Network.CIDR.Prefix = netip.MustParsePrefix("172.16.0.0/22")
	e.Pools = []estate.Pool{{Name: "edge", Type: "EM-A116X-SSD", Metal: &estate.Metal{}}}
	return e
}

func TestOnlyElasticMetalLimitsNodePorts(t *testing.T) {
	for mode, want := range map[string]string{estate.ModePrivate: "[172.16.0.0/22] <nil>", estate.ModePublic: "[192.0.2.0/32] portmap"} {
		e := withMetal(mode, nil)
		if got := fmt.Sprintf("%v %v", Value(e, "nodePort.addresses"), Value(e, "cni.chainingMode")); got != want {
			t.Errorf("%s: %s, want %s", mode, got, want)
		}
		e.Pools = nil
		if Value(e, "nodePort") != nil || Value(e, "cni") != nil {
			t.Errorf("%s: an estate without Elastic Metal gets new values", mode)
		}
	}
}

func TestPortmapBreaksNoOtherValue(t *testing.T) {
	if !On(withMetal(estate.ModePublic, nil), "dnsProxy.enableTransparentMode") {
		t.Error("the DNS proxy is not transparent")
	}
	for _, bpf := range []m{{"datapathMode": "netkit"}, {"datapathMode": "netkit-l2"}, {"hostLegacyRouting": false}} {
		e := withMetal(estate.ModePublic, m{"bpf": bpf})
		warnings, err := Check(e, true)
		if Value(e, "cni.chainingMode") != nil || Reopens(e) != "" || err != nil || !strings.Contains(strings.Join(warnings, "; "), "rules out portmap") {
			t.Errorf("%v: chaining is %v, with the warnings %q (%v)", bpf, Value(e, "cni.chainingMode"), warnings, err)
		}
	}
}

func TestValuesThatReopenNodePortsGetAWarning(t *testing.T) {
	addresses := func(v any) m { return m{"nodePort": m{"addresses": v}} }
	for _, c := range []struct {
		values m
		want   string
	}{
		{nil, ""},
		{addresses([]any{"10.1.0.0/16", "192.168.0.0/24"}), ""},
		{m{"nodePort": m{"enableHealthCheck": false}}, ""},
		{addresses(nil), "nodePort.addresses opens"},
		{addresses([]any{}), "nodePort.addresses opens"},
		{m{"nodePort": nil}, "nodePort.addresses opens"},
		{addresses([]any{"172.16.0.0/22", "51.15.0.0/16"}), "nodePort.addresses opens"},
		{addresses("10.0.0.0/7"), "nodePort.addresses opens"},
		{addresses([]any{"::/0"}), "nodePort.addresses opens"},
		{m{"extraConfig": m{"nodeport-addresses": ""}}, "extraConfig.nodeport-addresses opens"},
		{m{"extraConfig": m{"nodeport-addresses": "10.0.0.0/8,172.16.0.0/22"}}, ""},
		{m{"extraArgs": []any{"--nodeport-addresses=0.0.0.0/0"}}, "extraArgs opens"},
		{m{"extraEnv": []any{m{"name": "CILIUM_NODEPORT_ADDRESSES", "value": "0.0.0.0/0"}}}, "extraEnv opens"},
		{m{"rollOutCiliumPods": false}, "until you restart them"},
		{m{"cni": m{"chainingMode": "none"}}, "no host port answers"},
	} {
		warnings, err := Check(withMetal(estate.ModePublic, c.values), true)
		if got := strings.Join(warnings, "; "); err != nil || (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%v: warned %q (%v), want %q", c.values, got, err, c.want)
		}
	}
}
