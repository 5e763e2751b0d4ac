package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// stranger is a caller from the internet who is in no range of an estate (RFC 2544).
var stranger = netip.MustParseAddr("198.18.0.1")

// Reachable lists by node the Services and pods that a stranger reaches by TCP at the node's public
// addresses, such as "30432 Service default/db". No traffic of pods flows here, so this follows the rules
// of the real programs.
func (f *Farm) Reachable(ctx context.Context) (map[string][]string, error) {
	out := map[string][]string{}
	for _, n := range f.configured() {
		if len(n.hw.PublicIPs) == 0 {
			continue
		}
		c, err := n.clusterClient()
		if err != nil {
			return nil, err
		}
		d := datapath{mapped: &n.mapped, admits: func(port int) bool { return admits(n.machine.hardware().Group, stranger, port) },
			lets: func(port int) bool { return n.lets(stranger, port) }}
		if d.cilium, err = ciliumConfig(ctx, c); err != nil {
			return nil, err
		}
		services, err := c.Services("").List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, err
		}
		pods, err := c.Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + n.hostname()})
		if err != nil {
			return nil, err
		}
		found := []string{}
		for _, at := range n.hw.PublicIPs {
			found = append(found, d.reachable(at, services.Items, pods.Items)...)
		}
		slices.Sort(found)
		out[n.hostname()] = slices.Compact(found)
	}
	return out, nil
}

// configured are the nodes that run with a complete configuration.
func (f *Farm) configured() []*node {
	f.mu.Lock()
	all := slices.Collect(maps.Values(f.machines))
	f.mu.Unlock()
	var out []*node
	for _, m := range all {
		m.mu.Lock()
		n := m.node
		m.mu.Unlock()
		if n != nil && n.config() != nil && n.config().CompleteForBoot() {
			out = append(out, n)
		}
	}
	return out
}

// clusterClient is an admin of the node's cluster.
func (n *node) clusterClient() (*kube.Client, error) {
	for _, other := range n.farm.configured() {
		if other.isControlPlane() && other.apiserver.ready() && other.config().Cluster().Token().ID() == n.config().Cluster().Token().ID() {
			return other.adminClient(other.ownDial)
		}
	}
	return nil, errors.New("the cluster of " + n.hostname() + " has no API server")
}

// ciliumConfig is the configuration of Cilium's agents, or nil in a cluster without them.
func ciliumConfig(ctx context.Context, c *kube.Client) (map[string]string, error) {
	config, err := c.ConfigMaps("kube-system").Get(ctx, "cilium-config")
	return config.Data, ignore(err, isNotFound)
}

// mapPorts plays the CNI plug-in portmap, which forwards the host ports of a pod that starts. Flannel always
// calls it. Cilium does so with cni.chainingMode: portmap.
func (k *kubelet) mapPorts(ctx context.Context, p *core.Pod) error {
	if p.Spec.HostNetwork || len(hostPorts(p)) == 0 {
		return nil
	}
	c, err := k.node.clusterClient()
	if err != nil {
		return err
	}
	cilium, err := ciliumConfig(ctx, c)
	if err == nil && (cilium == nil || cilium["cni-chaining-mode"] == "portmap") {
		k.node.mapped.Store(p.UID, true)
	}
	return err
}

func hostPorts(p *core.Pod) []core.ContainerPort {
	var out []core.ContainerPort
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, port := range c.Ports {
			if port.HostPort != 0 && port.Protocol == core.ProtocolTCP {
				out = append(out, port)
			}
		}
	}
	return out
}

// datapath is the way of a packet into a node: the security group, then Cilium's load balancer in eBPF, then
// Talos's firewall, and only then kube-proxy, portmap and the host's own sockets (bpf_host.c of Cilium, and the
// chain prerouting in nftables_chain_config.go of Talos).
type datapath struct {
	admits, lets func(port int) bool // the security group, and Talos's firewall
	cilium       map[string]string
	mapped       *sync.Map // pods that portmap knows
}

// expands says whether Cilium serves what names no address at this one. Without ranges it takes an address of
// each device. With ranges it takes those in them, even if that leaves none (node_address.go of Cilium).
func (d datapath) expands(at netip.Addr) bool {
	ranges := strings.FieldsFunc(d.cilium["nodeport-addresses"], func(r rune) bool { return r == ',' || r == ' ' })
	return len(ranges) == 0 || slices.ContainsFunc(ranges, func(text string) bool {
		p, err := netip.ParsePrefix(text)
		return err == nil && p.Contains(at)
	})
}

func (d datapath) reachable(at netip.Addr, services []core.Service, pods []core.Pod) []string {
	var out []string
	ebpf := d.cilium["kube-proxy-replacement"] == "true"
	add := func(kind string, o metav1.Object, port int32, early, late bool) {
		if d.admits(int(port)) && (ebpf && early || late && d.lets(int(port))) {
			out = append(out, fmt.Sprintf("%d %s %s/%s", port, kind, o.GetNamespace(), o.GetName()))
		}
	}
	for _, s := range services {
		named := slices.Contains(s.Spec.ExternalIPs, at.String()) ||
			slices.ContainsFunc(s.Status.LoadBalancer.Ingress, func(in core.LoadBalancerIngress) bool { return in.IP == at.String() })
		for _, p := range s.Spec.Ports {
			if p.Protocol != core.ProtocolTCP {
				continue
			}
			if p.NodePort != 0 {
				add("Service", &s, p.NodePort, d.expands(at), !ebpf)
			}
			if named {
				add("Service", &s, p.Port, true, !ebpf)
			}
		}
	}
	for _, p := range pods {
		_, mapped := d.mapped.Load(p.UID)
		for _, port := range hostPorts(&p) {
			named := port.HostIP == at.String()
			if p.Status.Phase == core.PodRunning && (named || port.HostIP == "" || port.HostIP == "0.0.0.0") {
				add("Pod", &p, port.HostPort, !p.Spec.HostNetwork && (named || d.expands(at)), p.Spec.HostNetwork || mapped)
			}
		}
	}
	return out
}
