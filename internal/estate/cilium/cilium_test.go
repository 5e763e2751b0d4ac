package cilium

import (
	"net/netip"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func estateWith(version string, values map[string]any) *estate.Estate {
	on := true
	return &estate.Estate{Network: estate.Network{Pods: estate.Prefix{Prefix: netip.MustParsePrefix("10.244.0.0/16")}},
		Addons: estate.Addons{Cilium: estate.Cilium{Enabled: &on, Version: version, Values: values}}}
}

type m = map[string]any

// What the machine configuration decides is in internal/talos/config.
func TestFieldReport53SettingsThatBreakTalos(t *testing.T) {
	for _, c := range []struct {
		name     string
		version  string
		values   m
		policies bool
		warned   string
		refused  string
	}{
		{"defaults", "1.20.5", nil, false, "", ""},
		{"1.19 without kube-proxy", "1.19.11", nil, false, "cilium/cilium#46010", ""},
		{"1.19 with kube-proxy", "1.19.11", m{"kubeProxyReplacement": false}, false, "", ""},
		{"node encryption", "1.20.5", m{"encryption": m{"nodeEncryption": true}}, false, "beta", ""},
		{"node encryption of control planes", "1.20.5",
			m{"encryption": m{"nodeEncryption": true}, "extraConfig": m{"node-encryption-opt-out-labels": ""}}, false, "", "encryption.nodeEncryption is true"},
		{"host firewall without policies", "1.20.5", m{"hostFirewall": m{"enabled": true}}, false, "", "hostFirewall.enabled is true"},
		{"host firewall", "1.20.5", m{"hostFirewall": m{"enabled": true}}, true, "", ""},
		{"a capability", "1.20.5", m{"securityContext": m{"capabilities": m{"ciliumAgent": []any{"NET_ADMIN", "SYS_MODULE"}}}}, false, "", "has SYS_MODULE"},
		{"control groups", "1.20.5", m{"cgroup": m{"autoMount": m{"enabled": true}}}, false, "", "cgroup.autoMount.enabled is true"},
		{"control groups elsewhere", "1.20.5", m{"cgroup": m{"hostRoot": "/run/cilium/cgroupv2"}}, false, "", "cgroup.hostRoot is /run/cilium/cgroupv2"},
		{"no plug-in", "1.20.5", m{"cni": m{"install": false}}, false, "", "cni.install is false"},
		{"plug-in elsewhere", "1.20.5", m{"cni": m{"binPath": "/usr/libexec/cni"}}, false, "", "cni.binPath is /usr/libexec/cni"},
		{"no way to the API", "1.20.5", m{"k8sServiceHost": ""}, false, "", "k8sServiceHost is "},
		{"the Service of the API with kube-proxy", "1.20.5", m{"k8sServiceHost": "", "kubeProxyReplacement": "false"}, false, "", ""},
		{"one API server", "1.20.5", m{"k8sServiceHost": "10.0.0.1"}, false, "only one", ""},
		{"no IPv4", "1.20.5", m{"ipv4": m{"enabled": false}}, false, "", "ipv4.enabled is false"},
		{"misspelt routes", "1.20.5", m{"routingMode": "nativ"}, false, "", "routingMode is nativ"},
		{"misspelt encryption", "1.20.5", m{"encryption": m{"type": "wireguardd"}}, false, "", "encryption.type is wireguardd"},
		{"no port", "1.20.5", m{"tunnelPort": 99999}, false, "", "tunnelPort is 99999"},
		{"another port", "1.20.5", m{"tunnelPort": "8473"}, false, "", ""},
		{"addresses of another provider", "1.20.5", m{"ipam": m{"mode": "eni"}}, false, "", "ipam.mode is eni"},
		{"addresses of its own", "1.20.5", m{"ipam": m{"mode": "cluster-pool"}}, false, "network.pods", ""},
		{"IPv6", "1.20.5", m{"ipv6": m{"enabled": true}}, false, "", "ipv6.enabled is true"},
		{"native routes", "1.20.5", m{"routingMode": "native", nativeRange: "10.0.0.0/8"}, false, "private networks", ""},
		{"native routes without a range", "1.20.5", m{"routingMode": "native"}, false, "", "set ipv4NativeRoutingCIDR to 10.244.0.0/16"},
		{"native routes with the advice", "1.20.5", m{"routingMode": "native", nativeRange: "10.244.0.0/16"}, false, "private networks", ""},
		{"native routes with the agent", "1.20.5", m{"routingMode": "native", "ipMasqAgent": m{"enabled": true}}, false, "private networks", ""},
		{"another cluster's range", "1.20.5", m{"routingMode": "native", nativeRange: "10.42.0.0/16"}, false, "", "does not hold network.pods"},
		{"half of the range", "1.20.5", m{"routingMode": "native", nativeRange: "10.244.0.0/17"}, false, "", "does not hold network.pods"},
		{"another range with a tunnel", "1.20.5", m{nativeRange: "10.42.0.0/16"}, false, "does not hold network.pods", ""},
		{"a bond", "1.20.5", m{"devices": "bond+"}, false, "devices is bond+", ""},
		{"a bond in a list", "1.20.5", m{"devices": []any{"eth0", "bond0"}}, false, "no such device", ""},
		{"network cards", "1.20.5", m{"devices": "eth+ en+"}, false, "", ""},
		{"null for the plug-in", "1.20.5", m{"cni": m{"install": nil}}, false, "", "cni.install is null"},
		{"null for IPv4", "1.20.5", m{"ipv4": nil}, false, "", "ipv4 is null"},
		{"null for capabilities", "1.20.5", m{"securityContext": m{"capabilities": nil}}, false, "", "securityContext.capabilities is null"},
		{"null for the way to the API", "1.20.5", m{"k8sServiceHost": nil}, false, "", "k8sServiceHost is null"},
		{"null that does no harm", "1.20.5", m{"routingMode": nil, "operator": m{"replicas": nil}}, false, "", ""},
		{"no masquerading", "1.20.5", m{"enableIPv4Masquerade": false}, false, "", "enableIPv4Masquerade is false"},
		{"IPsec", "1.20.5", m{"encryption": m{"type": "ipsec"}}, false, "", "encryption.type is ipsec"},
		{"IPsec that is off", "1.20.5", m{"encryption": m{"type": "ipsec", "enabled": false}}, false, "", ""},
		{"Gateways without a load balancer", "1.20.5", m{"gatewayAPI": m{"enabled": true}}, false, "addons.cloudController", ""},
		{"Gateways on the nodes", "1.20.5", m{"gatewayAPI": m{"enabled": true, "hostNetwork": m{"enabled": true}}}, false, "firewall", ""},
		{"Gateways with kube-proxy", "1.20.5", m{"gatewayAPI": m{"enabled": true}, "kubeProxyReplacement": false}, false, "", "kubeProxyReplacement is false"},
	} {
		warnings, err := Check(estateWith(c.version, c.values), c.policies)
		if got := strings.Join(warnings, "; "); (got == "") != (c.warned == "") || !strings.Contains(got, c.warned) {
			t.Errorf("%s: warned %q, want %q", c.name, got, c.warned)
		}
		if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("%s: %v, want %q", c.name, err, c.refused)
		}
	}
}

func TestFieldReport30VersionsThatDoNotFollow(t *testing.T) {
	for _, c := range []struct{ from, to, allowed, refused string }{
		{"v1.20.5", "1.20.5", "", ""},
		{"v1.19.11", "1.20.5", "", ""},
		{"v1.20.5", "1.20.1", "", "runs the newer version 1.20.5"},
		{"v1.20.5", "1.20.1", "1.20.1", ""},
		{"v1.20.5", "1.19.11", "1.20.1", "runs the newer version 1.20.5"},
		{"v1.20.5", "1.19.11", "1.19.11", ""},
		{"v1.18.12", "1.20.5", "", "steps of one minor version"},
		{"v1.20.5", "1.18.12", "1.18.12", "steps of one minor version"},
		{"my-build", "1.20.5", "", ""},
	} {
		why, do := Change(c.from, c.to, c.allowed)
		if (why == "") != (c.refused == "") || !strings.Contains(why, c.refused) || (do.IsZero()) != (why == "") {
			t.Errorf("%s to %s: %q, %q", c.from, c.to, why, do)
		}
	}
}

// Each program of Hubble gets its certificate, unless the file says where they come from.
func TestHubbleCertificates(t *testing.T) {
	for _, c := range []struct {
		name   string
		hubble m
		want   string
	}{
		{"off", nil, ""},
		{"on", m{"enabled": true}, "hubble-server-certs"},
		{"with relay and UI", m{"enabled": true, "relay": m{"enabled": true}, "ui": m{"enabled": true}}, "hubble-server-certs hubble-relay-client-certs"},
		{"with TLS to the relay", m{"enabled": true, "relay": m{"enabled": true, "tls": m{"server": m{"enabled": true}}}, "ui": m{"enabled": true}},
			"hubble-server-certs hubble-relay-client-certs hubble-relay-server-certs hubble-ui-client-certs"},
		{"with a relay's own certificate", m{"enabled": true, "relay": m{"enabled": true, "tls": m{"client": m{"existingSecret": "mine"}}}}, "hubble-server-certs"},
		{"from the cluster", m{"enabled": true, "tls": m{"auto": m{"method": "cronJob"}}}, ""},
	} {
		values := m{"cluster": m{"name": "a.b"}}
		if c.hubble != nil {
			values["hubble"] = c.hubble
		}
		var got []string
		for _, certificate := range Certificates(estateWith("1.20.5", values)) {
			got = append(got, certificate.Secret)
			if certificate.Secret == "hubble-server-certs" && certificate.Names[0] != "*.a-b.hubble-grpc.cilium.io" {
				t.Errorf("%s: it is for %s", c.name, certificate.Names)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// In a public estate, pods on two nodes talk over the internet.
func TestAPublicEstateEncrypts(t *testing.T) {
	e := estateWith("1.20.5", m{"encryption": m{"enabled": false}})
	if _, err := Check(e, false); err != nil {
		t.Errorf("a private estate: %v", err)
	}
	e.Network.Mode = estate.ModePublic
	if _, err := Check(e, false); err == nil || !strings.Contains(err.Error(), "encryption.enabled is false") {
		t.Errorf("a public estate: %v", err)
	}
}

func TestNativeRoutingWithoutAPrivateNetwork(t *testing.T) {
	e := estateWith("1.20.5", m{"routingMode": "native", nativeRange: "10.244.0.0/16"})
	e.Network.Mode = estate.ModePublic
	warnings, err := Check(e, false)
	if got := strings.Join(warnings, "; "); err != nil || !strings.Contains(got, "internet") || strings.Contains(got, "private") {
		t.Errorf("warned %q, %v", got, err)
	}
}

// Guards and ports follow the values files, with values over them.
func TestValuesFilesCount(t *testing.T) {
	e := estateWith("1.20.5", nil)
	e.FileValues = map[string]m{estate.CiliumName: {"cni": m{"install": false}, "tunnelPort": int64(8473)}}
	if _, err := Check(e, false); err == nil || !strings.Contains(err.Error(), "addons.cilium.valuesFiles: cni.install is false") {
		t.Errorf("the file's value: %v", err)
	}
	e.Addons.Cilium.Values = m{"cni": m{"install": true}}
	if _, err := Check(e, false); err != nil {
		t.Errorf("values win: %v", err)
	}
	if got := Openings(e)[1]; got.First != 8473 {
		t.Errorf("the tunnel is %+v", got)
	}
}
