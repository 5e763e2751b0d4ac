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

	"bastide/internal/sim/fabric"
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
		d := datapath{mapped: &n.mapped, groupAdmits: func(port int) bool {
			return fabric.Admits(n.machine.hardware().Group, stranger, port)
		},
			firewallAdmits: func(port int) bool { return n.lets(stranger, port) }}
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
		if other.isControlPlane() && other.apiserver.ready() &&
			other.config().Cluster().Token().ID() == n.config().Cluster().Token().ID() {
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
	groupAdmits, firewallAdmits func(port int) bool // the security group, and Talos's firewall
	cilium                      map[string]string
	mapped                      *sync.Map // pods that portmap knows
}

// servesAddress says whether Cilium serves a node port or a host port that names no address at this address. Without
// ranges in nodeport-addresses it takes an address of each device. With ranges it takes only those in them, even if
// that leaves none (node_address.go of Cilium).
func (d datapath) servesAddress(at netip.Addr) bool {
	ranges := strings.FieldsFunc(d.cilium["nodeport-addresses"], func(r rune) bool { return r == ',' || r == ' ' })
	return len(ranges) == 0 || slices.ContainsFunc(ranges, func(text string) bool {
		p, err := netip.ParsePrefix(text)
		return err == nil && p.Contains(at)
	})
}

// reachable lists the ports of Services and pods that a stranger reaches at an address of the node.
func (d datapath) reachable(at netip.Addr, services []core.Service, pods []core.Pod) []string {
	var out []string
	for _, s := range services {
		for _, port := range d.servicePorts(at, s) {
			out = append(out, fmt.Sprintf("%d Service %s/%s", port, s.Namespace, s.Name))
		}
	}
	for _, p := range pods {
		for _, port := range d.podPorts(at, p) {
			out = append(out, fmt.Sprintf("%d Pod %s/%s", port, p.Namespace, p.Name))
		}
	}
	return out
}

func (d datapath) replacesKubeProxy() bool { return d.cilium["kube-proxy-replacement"] == "true" }

// open says whether a packet arrives at a port. Cilium may serve the port before Talos's firewall, and another program
// may serve it behind that firewall.
func (d datapath) open(port int32, byCilium, behindFirewall bool) bool {
	served := (d.replacesKubeProxy() && byCilium) || (behindFirewall && d.firewallAdmits(int(port)))
	return d.groupAdmits(int(port)) && served
}

// servicePorts are the open node ports of a Service, and its own ports if it names the address.
func (d datapath) servicePorts(at netip.Addr, s core.Service) (ports []int32) {
	isAddress := func(in core.LoadBalancerIngress) bool { return in.IP == at.String() }
	named := slices.Contains(s.Spec.ExternalIPs, at.String()) ||
		slices.ContainsFunc(s.Status.LoadBalancer.Ingress, isAddress)
	kubeProxy := !d.replacesKubeProxy()
	for _, p := range s.Spec.Ports {
		if p.Protocol != core.ProtocolTCP {
			continue
		}
		if p.NodePort != 0 && d.open(p.NodePort, d.servesAddress(at), kubeProxy) {
			ports = append(ports, p.NodePort)
		}
		if named && d.open(p.Port, true, kubeProxy) {
			ports = append(ports, p.Port)
		}
	}
	return ports
}

// podPorts are the open host ports of a pod.
func (d datapath) podPorts(at netip.Addr, p core.Pod) (ports []int32) {
	if p.Status.Phase != core.PodRunning {
		return nil
	}
	_, mapped := d.mapped.Load(p.UID)
	for _, port := range hostPorts(&p) {
		named := port.HostIP == at.String()
		listens := named || port.HostIP == "" || port.HostIP == "0.0.0.0"
		byCilium := !p.Spec.HostNetwork && (named || d.servesAddress(at))
		if listens && d.open(port.HostPort, byCilium, p.Spec.HostNetwork || mapped) {
			ports = append(ports, port.HostPort)
		}
	}
	return ports
}
