// Package cilium knows what Cilium needs on Talos at Scaleway: the values of its chart, the ports
// between nodes, and the values that would break the cluster. All of it follows from the file.
package cilium

import (
	"fmt"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
)

// HostFirewall is the key of the chart's value that makes Cilium enforce policies for nodes.
const HostFirewall = "hostFirewall.enabled"

// PoolLabel is the label by which Cilium's policies for nodes select the nodes of a pool.
const PoolLabel = "bastide/pool"

// Settings returns the values that bastide gives Cilium's chart, each with its reason. Values that the user writes
// in the estate's file override them.
func Settings(e *estate.Estate) []estate.Setting {
	out := []estate.Setting{
		estate.Set("ipam.mode", "kubernetes", "Kubernetes gives each node its part of network.pods"),
		estate.Set("kubeProxyReplacement", true, "Talos then starts no kube-proxy, and Services need no iptables"),
		estate.Set("k8sServiceHost", "localhost", "KubePrism on each node finds an API server before any Service works"),
		estate.Set("k8sServicePort", constants.DefaultKubePrismPort, "the port of KubePrism"),
		estate.Set("routingMode", "tunnel", "the private network knows no addresses of pods"),
		estate.Set("encryption.enabled", true, "traffic between pods of different nodes is encrypted"),
		estate.Set("encryption.type", "wireguard", "WireGuard needs no keys that you manage"),
		estate.Set("cgroup.autoMount.enabled", false, "Talos mounts the control groups itself"),
		estate.Set("cgroup.hostRoot", "/sys/fs/cgroup", "where Talos mounts them"),
		estate.Set("securityContext.capabilities.ciliumAgent", []any{"CHOWN", "KILL", "NET_ADMIN", "NET_RAW", "IPC_LOCK", "SYS_ADMIN", "SYS_RESOURCE",
			"DAC_OVERRIDE", "FOWNER", "SETGID", "SETUID"}, "the chart's list has SYS_MODULE, and Talos lets no pod load kernel modules"),
		estate.Set("securityContext.capabilities.cleanCiliumState", []any{"NET_ADMIN", "SYS_ADMIN", "SYS_RESOURCE"}, "for the same reason"),
		socketSetting(e),
		estate.Set("operator.replicas", min(2, e.FixedCount()), "each needs a node of its own"),
		estate.Set("operator.rollOutPods", true, "a changed setting takes effect at once"),
		estate.Set("rollOutCiliumPods", true, "a changed setting takes effect at once"),
	}
	if slices.ContainsFunc(e.Pools, func(p estate.Pool) bool { return estate.IsMetal(p.Type) }) {
		out = append(out, estate.Set(HostFirewall, true, "no security group filters what reaches servers of Elastic Metal"))
	}
	out = append(out, portSettings(e)...)
	out = append(out, gatewaySettings(e)...)
	out = append(out, tenantSettings(e)...)
	return append(out, hubbleSettings(e.OwnValues(estate.CiliumName))...)
}

// socketSetting says whether pods balance Services in their sockets. Otherwise Cilium remembers the backend of each
// source port, and a later UDP packet from that port goes there even if that backend is no longer ready.
func socketSetting(e *estate.Estate) estate.Setting {
	const key = "socketLB.hostNamespaceOnly"
	sandboxed := e.Addons.Sandbox.On() || e.AnyPoolHas(estate.GVisorExtension) || e.AnyPoolHas(estate.KataExtension)
	if e.Addons.Cilium.SocketLB && !sandboxed {
		return estate.Set(key, false, "addons.cilium.socketLB asks for it, and no pod can run in gVisor or Kata")
	}
	return estate.Set(key, true, "otherwise pods in gVisor and Kata reach no Service")
}

// Chart is Cilium's chart with all its values.
func Chart(e *estate.Estate) estate.Chart {
	return estate.Chart{Name: estate.CiliumName, Repository: "https://helm.cilium.io", Version: e.Addons.Cilium.Version, Namespace: "kube-system",
		Values: values(e)}
}

func values(e *estate.Estate) map[string]any {
	return estate.Values(Settings(e), e.OwnValues(estate.CiliumName))
}

// Values are the values of the chart, for a caller that needs several.
type Values map[string]any

// ValuesOf merges bastide's values with those of the file.
func ValuesOf(e *estate.Estate) Values { return values(e) }

// At returns one value, or nil if neither bastide nor the file sets it.
func (v Values) At(key string) any { return at(v, key) }

// On says whether a value is true. Charts read the text "true" like that too.
func (v Values) On(key string) bool { return on(v, key) }

// Value returns one value of an estate's chart.
func Value(e *estate.Estate, key string) any { return ValuesOf(e).At(key) }

var at = estate.ValueAt

// On says whether a value of an estate's chart is true.
func On(e *estate.Estate, key string) bool { return ValuesOf(e).On(key) }

func on(v map[string]any, key string) bool { return fmt.Sprint(at(v, key)) == "true" }

// The UDP ports of Cilium's tunnels.
const (
	vxlanPort     = 8472
	genevePort    = 6081
	wireGuardPort = 51871
)

// Opening is a range of ports of each node that other nodes use.
type Opening struct {
	Name        string
	Protocol    string // tcp or udp
	First, Last uint16
	Pods        bool // pods use it too
}

// Openings returns the ports that nodes have to open for the features that the chart's values switch on.
func Openings(e *estate.Estate) []Opening {
	v := values(e)
	out := []Opening{{Name: "health", Protocol: "tcp", First: 4240, Last: 4240}}
	if at(v, "routingMode") != "native" {
		tunnel := Opening{Name: "vxlan", Protocol: "udp", First: vxlanPort, Last: vxlanPort}
		if at(v, "tunnelProtocol") == "geneve" {
			tunnel = Opening{Name: "geneve", Protocol: "udp", First: genevePort, Last: genevePort}
		}
		if own, err := portOf(at(v, "tunnelPort")); err == nil && own > 0 {
			tunnel.First, tunnel.Last = own, own
		}
		out = append(out, tunnel)
	}
	if on(v, "encryption.enabled") && at(v, "encryption.type") == "wireguard" {
		out = append(out, Opening{Name: "wireguard", Protocol: "udp", First: wireGuardPort, Last: wireGuardPort})
	}
	if on(v, "hubble.relay.enabled") {
		out = append(out, Opening{Name: "hubble", Protocol: "tcp", First: 4244, Last: 4244, Pods: true})
	}
	return append(out, metrics(v)...)
}
