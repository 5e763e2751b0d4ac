package cilium

import (
	"fmt"
	"testing"
)

func TestValuesToKeep(t *testing.T) {
	rendered := map[string]string{"ipam": "kubernetes", "routing-mode": "tunnel", "enable-wireguard": "true",
		"enable-gateway-api": "true"}
	for want, running := range map[string]map[string]string{
		"": {"ipam": "kubernetes", "enable-wireguard": "true", "tunnel-protocol": "vxlan", "debug": "true"},
		`{cni: {exclusive: false}, labels: "k8s:app k8s:!job"}`: {"ipam": "kubernetes", "enable-wireguard": "true",
			"cni-exclusive": "false", "labels": "k8s:app k8s:!job", "enable-gateway-api": "false"},
		"{bpf: {ctTcpMax: 1000000}, socketLB: {hostNamespaceOnly: true}}": {"ipam": "kubernetes",
			"enable-wireguard": "true", "bpf-ct-global-tcp-max": "1000000", HostSocketsOnly: "true"},
		"{encryption: {enabled: false}}":             {"ipam": "kubernetes"},
		"{encryption: {enabled: true, type: ipsec}}": {"ipam": "kubernetes", "enable-ipsec": "true"},
		"{ipam: {mode: cluster-pool, operator: {clusterPoolIPv4PodCIDRList: [10.0.0.0/16, 10.1.0.0/16]}}, tunnelProtocol: geneve}": {
			"enable-wireguard": "true", "cluster-pool-ipv4-cidr": "10.0.0.0/16 10.1.0.0/16", "tunnel-protocol": "geneve",
		},
	} {
		if have := ValuesToKeep(running, rendered); have != want {
			t.Errorf("for %v: %q, want %q", running, have, want)
		}
	}
}

func TestTunnelPorts(t *testing.T) {
	for want, running := range map[string]map[string]string{
		"[8472]":       {},
		"[6081 51871]": {"tunnel-protocol": "geneve", "enable-wireguard": "true"},
		"[9000]":       {"tunnel-port": "9000"},
		"[]":           {"routing-mode": "native"},
	} {
		if have := fmt.Sprint(TunnelPorts(running)); have != want {
			t.Errorf("for %v: %s, want %s", running, have, want)
		}
	}
}
