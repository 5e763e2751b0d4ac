package cilium

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// chart holds the values of Cilium's chart, and the other facts that the rules need to check them.
type chart struct {
	estate   *estate.Estate
	values   map[string]any
	policies bool // an add-on has a policy for nodes
}

func (c chart) on(key string) bool { return on(c.values, key) }

// is says whether the value of a key prints as one of these texts. A missing value prints as <nil>.
func (c chart) is(key string, texts ...string) bool {
	return slices.Contains(texts, fmt.Sprint(at(c.values, key)))
}

// rule describes a value of the chart that breaks something, or that deserves a warning.
type rule struct {
	key    string
	broken func(chart) bool
	why    string
	do     string // empty if it only deserves a warning
}

const remove = "remove the value"

// needed are values that null must not remove: the chart has no second default for them.
var needed = []string{"cni.install", "cni.confPath", "cni.binPath", "ipv4.enabled", "k8sServicePort",
	"cgroup.hostRoot", "ipam.mode"}

// removed returns the key whose null removes the value of key: key itself, or a mapping around it. It returns "" if
// there is no such null.
func (c chart) removed(key string) string {
	m := c.values
	steps := strings.Split(key, ".")
	for i, step := range steps {
		value, set := m[step]
		if set && value == nil {
			return strings.Join(steps[:i+1], ".")
		}
		m, _ = value.(map[string]any)
	}
	return ""
}

// place names the field of the file that a value comes from.
func (c chart) place(key string) string {
	inline := chart{values: c.estate.Addons.Cilium.Values}
	if len(c.estate.FileValues[estate.CiliumName]) > 0 && at(inline.values, key) == nil && inline.removed(key) == "" {
		return "addons.cilium.valuesFiles: "
	}
	return "addons.cilium.values: "
}

// rules are the values that would cut nodes or pods from the network on Talos or at Scaleway.
var rules = []rule{
	{"cni.install", func(c chart) bool { return c.is("cni.install", "false") },
		"nobody else installs the network plug-in, so no node would become ready", remove},
	{"cni.confPath", func(c chart) bool { return !c.is("cni.confPath", "<nil>", "/etc/cni/net.d") },
		"Talos looks for network plug-ins in /etc/cni/net.d", remove},
	{"cni.binPath", func(c chart) bool { return !c.is("cni.binPath", "<nil>", "/opt/cni/bin") },
		"Talos looks for network plug-ins in /opt/cni/bin", remove},
	{"cgroup.autoMount.enabled", func(c chart) bool { return c.on("cgroup.autoMount.enabled") },
		"Talos mounts the control groups itself", remove},
	{"cgroup.hostRoot", func(c chart) bool { return !c.is("cgroup.hostRoot", constants.CgroupMountPath) },
		"Talos mounts the control groups at " + constants.CgroupMountPath + ", and without them pods reach no Service", remove},
	{"k8sServiceHost", func(c chart) bool { return c.on("kubeProxyReplacement") && c.is("k8sServiceHost", "", "<nil>", "auto") },
		"without kube-proxy, Cilium would wait for a Service that it has to provide itself", remove},
	{"k8sServiceHost", func(c chart) bool { return !c.is("k8sServiceHost", "localhost", "127.0.0.1", "", "<nil>", "auto") },
		"localhost finds any API server that works, and this address only one", ""},
	{"ipv4.enabled", func(c chart) bool { return c.is("ipv4.enabled", "false") }, "the cluster uses IPv4", remove},
	{"routingMode", func(c chart) bool {
		return !c.is("routingMode", "tunnel", "native", "", "<nil>")
	}, "Cilium knows only tunnel and native", remove},
	{"tunnelPort", func(c chart) bool {
		_, err := portOf(at(c.values, "tunnelPort"))
		return err != nil
	}, "it is not the number of a port", remove},
	{"encryption.enabled", func(c chart) bool { return c.estate.Public() && !c.on("encryption.enabled") },
		"what pods send to other nodes would cross the internet unencrypted", remove},
	{"encryption.type", func(c chart) bool {
		return c.on("encryption.enabled") && !c.is("encryption.type", "wireguard", "ipsec", "ztunnel")
	}, "Cilium does not know it, and would encrypt nothing", remove},
	{"ipam.mode", func(c chart) bool { return !c.is("ipam.mode", "kubernetes", "cluster-pool", "multi-pool") },
		"it needs another cloud provider", remove},
	{"ipam.mode", func(c chart) bool { return c.is("ipam.mode", "cluster-pool", "multi-pool") },
		"the nodes' firewall lets only pods of network.pods in: use the same range in ipam.operator", ""},
	{"ipv6.enabled", func(c chart) bool { return c.on("ipv6.enabled") && c.is("ipam.mode", "kubernetes") },
		"network.pods is an IPv4 range, and Cilium would wait for an IPv6 range of each node", remove},
	{"enableIPv4Masquerade", func(c chart) bool { return c.is("enableIPv4Masquerade", "false") },
		"the gateway does not know addresses of pods, so they would not reach the internet", remove},
	{"encryption.type", func(c chart) bool { return c.on("encryption.enabled") && c.is("encryption.type", "ipsec") },
		"IPsec needs the protocol ESP, and rules of Talos's firewall know only TCP, UDP and ICMP", remove + ": WireGuard encrypts the same traffic"},
	{"encryption.nodeEncryption", func(c chart) bool {
		labels, set := at(c.values, "extraConfig.node-encryption-opt-out-labels").(string)
		return c.on("encryption.nodeEncryption") && set && !strings.Contains(labels, "node-role.kubernetes.io/control-plane")
	}, "it would include control plane nodes, and can cut them and etcd off", "remove extraConfig.node-encryption-opt-out-labels"},
	{"encryption.nodeEncryption", func(c chart) bool { return c.on("encryption.nodeEncryption") },
		"it is a beta feature of Cilium; pods are encrypted without it", ""},
	{"hostFirewall.enabled", func(c chart) bool { return c.on("hostFirewall.enabled") && !c.policies },
		"without policies it protects nothing, and the first one shuts all ports that it does not name",
		"add the CiliumClusterwideNetworkPolicy for your nodes to addons.manifests, or remove the value: the nodes have Talos's firewall"},
	{"socketLB.hostNamespaceOnly", func(c chart) bool { return c.estate.Addons.Sandbox.On() && !c.on("socketLB.hostNamespaceOnly") },
		"pods in gVisor would reach no Service", remove},
	{"kubeProxyReplacement", func(c chart) bool { return c.on("gatewayAPI.enabled") && !c.on("kubeProxyReplacement") },
		"Cilium then serves no Gateways", remove + ", or switch addons.gateway off"},
	{"kubeProxyReplacement", func(c chart) bool {
		return strings.HasPrefix(c.estate.Addons.Cilium.Version, "1.19.") && c.on("kubeProxyReplacement")
	}, "some users of Cilium 1.19 lost their nodes' own traffic with it (cilium/cilium#46010)", ""},
}

// Check refuses values that would break the cluster, and warns about others. hostPolicies says
// whether an add-on has a policy for nodes.
func Check(e *estate.Estate, hostPolicies bool) (warnings []string, err error) {
	c := chart{e, values(e), hostPolicies}
	for _, capability := range forbidden(at(c.values, "securityContext.capabilities")) {
		return nil, outcome.Refuse(c.place("securityContext.capabilities")+"securityContext.capabilities has "+capability,
			"Talos gives it to no pod, so Cilium would not start", "remove "+capability)
	}
	keys := needed
	if !c.on("securityContext.privileged") {
		keys = append(slices.Clone(keys), "securityContext.capabilities.ciliumAgent")
	}
	for _, key := range keys {
		if null := c.removed(key); null != "" && (key != "k8sServicePort" || !c.is("k8sServiceHost", "", "<nil>", "auto")) {
			return nil, outcome.Refuse(c.place(null)+null+" is null",
				"that removes the default too, and Cilium does not work without "+key, remove)
		}
	}
	for _, r := range slices.Concat(rules, gatewayRules(e), routingRules(e), tenantRules(e)) {
		if !r.broken(c) {
			continue
		}
		what := fmt.Sprintf("%s is %v", r.key, at(c.values, r.key))
		if c.removed(r.key) != "" {
			what = r.key + " is null"
		}
		if r.do != "" {
			return nil, outcome.Refuse(c.place(r.key)+what, r.why, r.do)
		}
		warnings = append(warnings, what+": "+r.why)
	}
	return append(warnings, portWarnings(c)...), nil
}

// portOf reads a value as the number of a port. A missing value gives 0.
func portOf(value any) (uint16, error) {
	if value == nil {
		return 0, nil
	}
	n, err := strconv.ParseUint(fmt.Sprint(value), 10, 16)
	return uint16(n), err
}

// forbidden lists the capabilities in a value that Talos takes from all pods.
func forbidden(value any) []string {
	var out []string
	switch value := value.(type) {
	case map[string]any:
		for _, below := range value {
			out = append(out, forbidden(below)...)
		}
	case []any:
		for _, below := range value {
			out = append(out, forbidden(below)...)
		}
	case string:
		name := strings.TrimPrefix(strings.ToLower(value), "cap_")
		if _, dropped := constants.DefaultDroppedCapabilities["cap_"+name]; dropped {
			out = append(out, value)
		}
	}
	slices.Sort(out)
	return out
}
