package cloudcontroller

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"

	"bastide/internal/sim/container"
)

// The real program's errors.
var (
	errNoInstance = errors.New("instance not found")
	errDuplicate  = errors.New("duplicated instance results")
	errBadID      = errors.New("provider ID wrong format: format should be scaleway://product/region/0788e6f4-55b0-42e2-936f-d0c5ecd49a13")
)

// publicAddress is the label that replaces what the cloud knows of a node: the node then has this external
// address, and keeps its own others.
const publicAddress = "k8s.scw.cloud/node-public-ip"

// machine is what the cloud knows of a node.
type machine struct {
	id, kind string
	zone     scw.Zone
	off      bool
	instance *instance.Server // nil for Elastic Metal
	external string           // address of Elastic Metal
}

func (c *controller) machine(ctx context.Context, n *core.Node) (machine, error) {
	if at, is := strings.CutPrefix(n.Spec.ProviderID, "scaleway://baremetal/"); is {
		zone, id, _ := strings.Cut(at, "/")
		s, err := c.metal.GetServer(&baremetal.GetServerRequest{Zone: scw.Zone(zone), ServerID: id}, scw.WithContext(ctx))
		if container.NotFound(err) {
			return machine{}, errNoInstance
		}
		if err != nil {
			return machine{}, err
		}
		m := machine{id: n.Spec.ProviderID, kind: s.OfferName, zone: s.Zone, off: s.Status != baremetal.ServerStatusReady && s.Status != baremetal.ServerStatusStarting}
		if len(s.IPs) > 0 { // the first is IPv4
			m.external = s.IPs[0].Address.String()
		}
		return m, nil
	}
	s, err := c.server(ctx, n)
	if err != nil {
		return machine{}, err
	}
	return machine{id: "scaleway://instance/" + s.Zone.String() + "/" + s.ID, kind: s.CommercialType, zone: s.Zone, instance: s,
		off: s.State != instance.ServerStateRunning && s.State != instance.ServerStateStarting}, nil
}

// server finds the Instance of a node by its provider ID, or else by its name in every zone.
// The real program then looks for a server of Elastic Metal. This one does not.
func (c *controller) server(ctx context.Context, n *core.Node) (*instance.Server, error) {
	if n.Spec.ProviderID != "" {
		at, ok := strings.CutPrefix(n.Spec.ProviderID, "scaleway://")
		if !ok {
			return nil, errBadID
		}
		var zone string
		if parts := strings.SplitN(at, "/", 3); len(parts) == 3 {
			zone, at = parts[1], parts[2]
		}
		got, err := c.servers.GetServer(&instance.GetServerRequest{Zone: scw.Zone(zone), ServerID: at}, scw.WithContext(ctx))
		if container.NotFound(err) {
			return nil, errNoInstance
		}
		if err != nil {
			return nil, err
		}
		return got.Server, nil
	}
	var found *instance.Server
	for _, zone := range c.servers.Zones() {
		all, err := c.servers.ListServers(&instance.ListServersRequest{Zone: zone, Name: &n.Name}, scw.WithAllPages(), scw.WithContext(ctx))
		if container.NotFound(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, s := range all.Servers {
			if s.Name == n.Name && found != nil {
				return nil, errDuplicate
			}
			if s.Name == n.Name {
				found = s
			}
		}
	}
	if found == nil {
		return nil, errNoInstance
	}
	return found, nil
}

// known are the addresses that the cloud knows. It knows no private one of Elastic Metal.
func (c *controller) known(ctx context.Context, n *core.Node, m machine) ([]core.NodeAddress, error) {
	if a := n.Labels[publicAddress]; a != "" {
		own := slices.DeleteFunc(slices.Clone(n.Status.Addresses), func(a core.NodeAddress) bool { return a.Type == core.NodeExternalIP })
		return append([]core.NodeAddress{{Type: core.NodeExternalIP, Address: a}}, own...), nil
	}
	if m.instance == nil {
		return []core.NodeAddress{{Type: core.NodeHostName, Address: n.Name}, {Type: core.NodeExternalIP, Address: m.external}}, nil
	}
	s := m.instance
	all := []core.NodeAddress{{Type: core.NodeHostName, Address: s.Hostname}}
	for _, ip := range s.PublicIPs {
		if ip.Family == instance.ServerIPIPFamilyInet && ip.ProvisioningMode == instance.ServerIPProvisioningModeDHCP {
			all = append(all, core.NodeAddress{Type: core.NodeExternalIP, Address: ip.Address.String()},
				core.NodeAddress{Type: core.NodeExternalDNS, Address: s.ID + ".pub.instances.scw.cloud"})
			break
		}
	}
	region, err := s.Zone.Region()
	if err != nil {
		return nil, err
	}
	for _, nic := range s.PrivateNics {
		if slices.Contains(nic.Tags, "ccm-skip-interface") {
			continue
		}
		ips, err := c.ipam.ListIPs(&ipam.ListIPsRequest{Region: region, ProjectID: &s.Project, ResourceType: ipam.ResourceTypeInstancePrivateNic,
			ResourceID: &nic.ID, IsIPv6: new(bool)}, scw.WithContext(ctx))
		if err != nil {
			return nil, fmt.Errorf("failed to get private network addresses for node %s: unable to query ipam for node %[1]s NIC %s: %w", s.Name, nic.ID, err)
		}
		for _, ip := range ips.IPs {
			all = append(all, core.NodeAddress{Type: core.NodeInternalIP, Address: ip.Address.IP.String()})
		}
	}
	return all, nil
}

// addresses are those of a node's server. The address that the kubelet uses has to be one of
// them; it comes first, and without others of its type.
func (c *controller) addresses(ctx context.Context, n *core.Node, m machine) ([]core.NodeAddress, error) {
	all, err := c.known(ctx, n, m)
	if err != nil {
		return nil, err
	}
	provided := n.Annotations[providedAddress]
	if provided == "" {
		return all, nil
	}
	want, err := netip.ParseAddr(provided)
	if err != nil {
		return nil, fmt.Errorf("provided node ip for node %q is not valid: failed to parse node IP %q: %w", n.Name, provided, err)
	}
	var first, rest []core.NodeAddress
	for _, a := range all {
		if at, err := netip.ParseAddr(a.Address); err == nil && at == want {
			first = append(first, a)
		}
	}
	if len(first) == 0 {
		return nil, fmt.Errorf("failed to get node modifiers from cloud provider: provided node ip for node %q is not valid: "+
			"failed to get node address from cloud provider that matches ip: %s", n.Name, want)
	}
	for _, a := range all {
		if a.Type != first[0].Type {
			rest = append(rest, a)
		}
	}
	return append(first, rest...), nil
}
