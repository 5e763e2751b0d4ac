package cilium

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// ConfigName is the name of the ConfigMap from which Cilium's programs read their settings.
const ConfigName = "cilium-config"

// HostSocketsOnly is its key for the chart's socketLB.hostNamespaceOnly.
const HostSocketsOnly = "bpf-lb-sock-hostns-only"

// lasting is a setting whose change cuts off running pods, or changes what protects them.
type lasting struct {
	key, unset string // in the ConfigMap, and what Cilium assumes without it
	value      string // of the chart
}

var lastingSettings = []lasting{
	{"ipam", "cluster-pool", "ipam.mode"},
	{"cluster-pool-ipv4-cidr", "", "ipam.operator.clusterPoolIPv4PodCIDRList"},
	{"cluster-pool-ipv4-mask-size", "", "ipam.operator.clusterPoolIPv4MaskSize"},
	{"enable-ipv6", "false", "ipv6.enabled"},
	{"routing-mode", "tunnel", "routingMode"},
	{"tunnel-protocol", "vxlan", "tunnelProtocol"},
	{"tunnel-port", "0", "tunnelPort"},
	{"ipv4-native-routing-cidr", "", "ipv4NativeRoutingCIDR"},
	{"auto-direct-node-routes", "false", "autoDirectNodeRoutes"},
	{"encrypt-node", "false", "encryption.nodeEncryption"},
	{"datapath-mode", "veth", "bpf.datapathMode"},
	{"enable-bpf-masquerade", "false", "bpf.masquerade"},
	{"kube-proxy-replacement", "false", "kubeProxyReplacement"},
	{HostSocketsOnly, "false", "socketLB.hostNamespaceOnly"},
	{"cni-chaining-mode", "none", "cni.chainingMode"},
	{"identity-allocation-mode", "crd", "identityAllocationMode"},
	{"cluster-name", "default", "cluster.name"},
	{"cluster-id", "0", "cluster.id"},
	{"enable-policy", "default", "policyEnforcementMode"},
	{"enable-host-firewall", "false", HostFirewall},
}

// ownSettings last only where the running Cilium has changed them. The file may switch such a feature on.
var ownSettings = []lasting{
	{"policy-audit-mode", "false", "policyAuditMode"},
	{"enable-k8s-networkpolicy", "true", "k8sNetworkPolicy.enabled"},
	{"policy-cidr-match-mode", "", "policyCIDRMatchMode"},
	{"labels", "", "labels"},
	{"enable-gateway-api", "false", "gatewayAPI.enabled"},
	{"enable-ingress-controller", "false", "ingressController.enabled"},
	{"enable-egress-gateway", "false", "egressGateway.enabled"},
	{"enable-local-redirect-policy", "false", "localRedirectPolicies.enabled"},
	{"enable-ip-masq-agent", "false", "ipMasqAgent.enabled"},
	{"enable-endpoint-routes", "false", "endpointRoutes.enabled"},
	{"enable-host-legacy-routing", "false", "bpf.hostLegacyRouting"},
	{"cni-exclusive", "true", "cni.exclusive"},
	{"custom-cni-conf", "false", "cni.customConf"},
	{"devices", "", "devices"},
	{"mtu", "0", "MTU"},
	{"enable-envoy-config", "false", "envoyConfig.enabled"},
	{"bpf-lb-mode", "snat", "loadBalancer.mode"},
	{"bpf-lb-external-clusterip", "false", "bpf.lbExternalClusterIP"},

	// A map of another size is created again, without its connections.
	{"bpf-map-dynamic-size-ratio", "0.0025", "bpf.mapDynamicSizeRatio"},
	{"bpf-ct-global-tcp-max", "", "bpf.ctTcpMax"},
	{"bpf-ct-global-any-max", "", "bpf.ctAnyMax"},
	{"bpf-nat-global-max", "", "bpf.natMax"},
	{"bpf-policy-map-max", "16384", "bpf.policyMapMax"},
	{"bpf-lb-map-max", "65536", "bpf.lbMapMax"},
}

// ValuesToKeep compares the ConfigMap of a running Cilium with a rendered one. It returns the values of the chart that
// would keep its lasting settings, as YAML in one line, or nothing if they agree.
func ValuesToKeep(running, rendered map[string]string) string {
	values := map[string]string{}
	changed := slices.DeleteFunc(slices.Clone(ownSettings), func(s lasting) bool {
		return cmp.Or(running[s.key], s.unset) == s.unset
	})
	for _, s := range slices.Concat(lastingSettings, changed) {
		have := cmp.Or(running[s.key], s.unset)
		if have == "" || have == cmp.Or(rendered[s.key], s.unset) { // without a value, the setting was not in use
			continue
		}
		if strings.HasSuffix(s.value, "List") {
			have = "[" + strings.Join(strings.Fields(have), ", ") + "]"
		} else if strings.ContainsAny(have, " ,:!{}[]#*") {
			have = strconv.Quote(have)
		}
		values[s.value] = have
	}

	if have := encryptionOf(running); have != encryptionOf(rendered) {
		values["encryption.enabled"] = strconv.FormatBool(have != "")
		if have != "" {
			values["encryption.type"] = have
		}
	}
	if len(values) == 0 {
		return ""
	}
	return nested(values)
}

// TunnelPorts returns the UDP ports over which a running Cilium sends the packets of pods to other nodes.
func TunnelPorts(running map[string]string) (ports []uint16) {
	if running["routing-mode"] != "native" {
		port := uint16(vxlanPort)
		if running["tunnel-protocol"] == "geneve" {
			port = genevePort
		}
		own, _ := strconv.ParseUint(running["tunnel-port"], 10, 16) // 0 if it is not set
		ports = append(ports, cmp.Or(uint16(own), port))
	}
	if encryptionOf(running) == "wireguard" {
		ports = append(ports, wireGuardPort)
	}
	return ports
}

func encryptionOf(config map[string]string) string {
	for _, kind := range []string{"ipsec", "wireguard", "ztunnel"} {
		if config["enable-"+kind] == "true" {
			return kind
		}
	}
	return ""
}

// nested writes values with dotted keys as a mapping of YAML.
func nested(values map[string]string) string {
	entries := map[string]string{}
	below := map[string]map[string]string{}
	for key, value := range values {
		first, rest, deeper := strings.Cut(key, ".")
		if !deeper {
			entries[key] = value
			continue
		}
		if below[first] == nil {
			below[first] = map[string]string{}
		}
		below[first][rest] = value
	}
	for key, children := range below {
		entries[key] = nested(children)
	}

	var parts []string
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		parts = append(parts, key+": "+entries[key])
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
