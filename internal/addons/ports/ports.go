// Package ports knows which ports of Services and pods Cilium serves at the nodes' addresses. These matter because
// Cilium serves them before any firewall of the node sees the packets.
package ports

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
)

// ConfigName is the ConfigMap of Cilium's agents, in kube-system.
const ConfigName = "cilium-config"

// Agents is how Cilium's agents serve ports.
type Agents struct {
	Serve bool // otherwise kube-proxy does, behind Talos's firewall
	At    cilium.Addresses
	// Overridden names a CiliumNodeConfig that makes some agents serve at public addresses.
	Overridden string
}

// AgentsOf reads how the agents serve ports from the data of their ConfigMap.
func AgentsOf(e *estate.Estate, data map[string]string) Agents {
	a := Agents{Serve: data["kube-proxy-replacement"] != "false" || data["enable-node-port"] == "true",
		At: cilium.ParseAddresses(data[cilium.AddressesKey])}
	if cilium.Overrides(e) != "" {
		a.At = cilium.Everywhere()
	}
	return a
}

// ReadAgents reads from a cluster how its agents serve ports. For a cluster without Cilium, Serve is false.
func ReadAgents(ctx context.Context, api *kube.Client, e *estate.Estate) (Agents, error) {
	var config core.ConfigMap
	if err := api.Get(ctx, kube.ConfigMaps.In("kube-system").Named(ConfigName), &config); apierrors.IsNotFound(err) {
		return Agents{}, nil
	} else if err != nil {
		return Agents{}, err
	}
	a := AgentsOf(e, config.Data)
	overrides, err := api.ListAs[nodeConfig](ctx, kube.NewResource("cilium.io/v2", "ciliumnodeconfigs").In("kube-system"))
	if err != nil && !apierrors.IsNotFound(err) {
		return Agents{}, err
	}
	for _, o := range overrides {
		if text, set := o.Spec.Defaults[cilium.AddressesKey]; set && cilium.ParseAddresses(text).Public() {
			a.At = append(a.At, cilium.ParseAddresses(text)...)
			a.Overridden = o.Metadata.Name
		}
	}
	return a, nil
}

type nodeConfig struct {
	Metadata struct{ Name string }
	Spec     struct{ Defaults map[string]string }
}

// The fields with which an object names an address.
const (
	externalIP = "externalIPs"
	balancerIP = "status.loadBalancer"
	hostIP     = "hostIP"
)

type port struct {
	number   int
	protocol string // tcp, udp or sctp
}

func portOf(number int32, protocol core.Protocol) port {
	return port{int(number), strings.ToLower(string(cmp.Or(protocol, core.ProtocolTCP)))}
}

// Claim is a set of ports that a Service or a pod asks for, either at one address that it names or at all addresses
// of the nodes.
type Claim struct {
	kind, namespace, name string
	ports                 []port
	node                  string     // of a pod; a Service is on all nodes
	address               netip.Addr // if the object names one
	field                 string     // the field that names the address
	others                []string   // the Service's other externalIPs
}

func (c Claim) String() string {
	var all []string
	for _, p := range c.ports {
		all = append(all, fmt.Sprintf("%d/%s", p.number, p.protocol))
	}
	return fmt.Sprintf("%s %s/%s (%s)", c.kind, c.namespace, c.name, strings.Join(all, ", "))
}

// ReadClaims lists the claims of all Services and pods of a cluster.
func ReadClaims(ctx context.Context, api *kube.Client) ([]Claim, error) {
	services, err := api.List[core.Service](ctx)
	if err != nil {
		return nil, err
	}
	pods, err := api.List[core.Pod](ctx)
	if err != nil {
		return nil, err
	}
	return claimsOf(services, pods), nil
}

func claimsOf(services []core.Service, pods []core.Pod) []Claim {
	var out []Claim
	for i := range services {
		out = append(out, ofService(&services[i])...)
	}
	for i := range pods {
		out = append(out, ofPod(&pods[i])...)
	}
	return slices.DeleteFunc(out, func(c Claim) bool { return len(c.ports) == 0 })
}

// ofService returns the claims of a Service: one for its node ports, and one for each external IP and each address
// of its load balancer.
func ofService(s *core.Service) []Claim {
	onNodes := Claim{kind: "Service", namespace: s.Namespace, name: s.Name}
	named := onNodes
	for _, p := range s.Spec.Ports {
		named.ports = append(named.ports, portOf(p.Port, p.Protocol))
		if p.NodePort != 0 {
			onNodes.ports = append(onNodes.ports, portOf(p.NodePort, p.Protocol))
		}
	}
	out := []Claim{onNodes}
	add := func(field, text string) {
		if at, err := netip.ParseAddr(text); err == nil {
			named.field = field
			named.address = at.Unmap()
			named.others = slices.DeleteFunc(append([]string{}, s.Spec.ExternalIPs...), func(other string) bool {
				return other == text
			})
			out = append(out, named)
		}
	}
	for _, text := range s.Spec.ExternalIPs {
		add(externalIP, text)
	}
	for _, in := range s.Status.LoadBalancer.Ingress {
		add(balancerIP, in.IP)
	}
	return out
}

// ofPod returns the claims for the host ports of a scheduled pod that has not ended, one for each address. A pod in
// the host's network has none, because it listens behind the firewalls.
func ofPod(p *core.Pod) []Claim {
	if p.Spec.HostNetwork || p.Spec.NodeName == "" || kube.Finished(*p) {
		return nil
	}
	var out []Claim
	for _, container := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, own := range container.Ports {
			if own.HostPort == 0 {
				continue
			}
			c := Claim{kind: "Pod", namespace: p.Namespace, name: p.Name, node: p.Spec.NodeName}
			if at, err := netip.ParseAddr(own.HostIP); err == nil && !at.IsUnspecified() {
				c.field = hostIP
				c.address = at.Unmap()
			}
			i := slices.IndexFunc(out, func(have Claim) bool { return have.address == c.address })
			if i < 0 {
				i = len(out)
				out = append(out, c)
			}
			out[i].ports = append(out[i].ports, portOf(own.HostPort, own.Protocol))
		}
	}
	return out
}
