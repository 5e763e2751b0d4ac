package cloudcontroller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"

	"bastide/internal/sim/container"
)

var errNotReady = errors.New("loadbalancer is not ready")

// balance makes the load balancer of a Service what the Service says, and returns where it
// listens.
func (c *controller) balance(ctx context.Context, s *core.Service) ([]core.LoadBalancerIngress, error) {
	private := s.Annotations[annotation+"private"] == "true"
	if private && c.Env["PN_ID"] == "" {
		return nil, errors.New("scaleway-cloud-controller-manager cannot create private load balancers without a private network")
	}
	if private && s.Annotations[annotation+"ip-ids"] != "" {
		return nil, errors.New("scaleway-cloud-controller-manager can only handle static IPs for public load balancers. " +
			"Unsetting the static IP can result in the loss of the IP")
	}
	b, err := c.balancer(ctx, s)
	if err == nil && b != nil && (private != (len(b.IP) == 0) || !hasAddresses(b, reserved(s))) {
		if err := c.deleteBalancer(ctx, s, b); err != nil {
			return nil, err
		}
		b = nil
	}
	if err == nil && b == nil {
		b, err = c.createBalancer(ctx, s, private)
	}
	if err != nil {
		return nil, err
	}
	if b.Status != lb.LBStatusReady {
		return nil, errNotReady
	}
	if err := c.attach(ctx, s, b); err != nil {
		return nil, fmt.Errorf("failed to attach private networks: %w", err)
	}
	if err := c.forward(ctx, s, b); err != nil {
		return nil, err
	}
	return c.ingress(ctx, b, private, ipMode(s))
}

// balancer finds the load balancer of a Service, by the annotation or by its name.
func (c *controller) balancer(ctx context.Context, s *core.Service) (*lb.LB, error) {
	if zone, id, ok := strings.Cut(s.Annotations[annotation+"id"], "/"); ok {
		b, err := c.lbs.GetLB(&lb.ZonedAPIGetLBRequest{Zone: scw.Zone(zone), LBID: id}, scw.WithContext(ctx))
		if container.NotFound(err) {
			return nil, nil
		}
		return b, err
	}
	name := c.name(s)
	all, err := c.lbs.ListLBs(&lb.ZonedAPIListLBsRequest{Zone: zoneOf(s), Name: &name}, scw.WithAllPages(), scw.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all.LBs, func(b *lb.LB) bool { return b.Name == name })
	if i < 0 {
		return nil, nil
	}
	return all.LBs[i], c.note(ctx, s, all.LBs[i].Zone.String()+"/"+all.LBs[i].ID)
}

func (c *controller) name(s *core.Service) string { return c.Env["SCW_CCM_PREFIX"] + string(s.UID) }

// zoneOf is empty for the key's default zone, which is the region's first.
func zoneOf(s *core.Service) scw.Zone {
	return scw.Zone(strings.ToLower(s.Annotations[annotation+"zone"]))
}

func (c *controller) createBalancer(ctx context.Context, s *core.Service, private bool) (*lb.LB, error) {
	var tags []string
	if text := c.Env["SCW_CCM_TAGS"]; text != "" {
		tags = strings.Split(text, cmp.Or(c.Env["SCW_CCM_TAGS_DELIMITER"], ","))
	}
	ips := reserved(s)
	flexible, no := !private && len(ips) == 0, false
	b, err := c.lbs.CreateLB(&lb.ZonedAPICreateLBRequest{
		Zone: zoneOf(s), Name: c.name(s), Description: "kubernetes service " + s.Name, Tags: append(tags, "managed-by-scaleway-cloud-controller-manager"),
		IPIDs: ips, AssignFlexibleIP: &flexible, AssignFlexibleIPv6: &no, SslCompatibilityLevel: lb.SSLCompatibilityLevelSslCompatibilityLevelIntermediate,
		Type: strings.ToLower(cmp.Or(s.Annotations[annotation+"type"], c.Env["LB_DEFAULT_TYPE"], "lb-s")),
	}, scw.WithContext(ctx))
	if err != nil {
		return nil, fmt.Errorf("error creating load balancer for service %s/%s: %w", s.Namespace, s.Name, err)
	}
	return b, c.note(ctx, s, b.Zone.String()+"/"+b.ID)
}

// reserved are the public addresses that the user keeps for a Service.
func reserved(s *core.Service) []string {
	if ids := s.Annotations[annotation+"ip-ids"]; ids != "" {
		return strings.Split(ids, ",")
	}
	return nil
}

func hasAddresses(b *lb.LB, ids []string) bool {
	return len(ids) == 0 || len(ids) == len(b.IP) && !slices.ContainsFunc(b.IP, func(ip *lb.IP) bool { return !slices.Contains(ids, ip.ID) })
}

// unbalance deletes the load balancer of a Service, if there is one.
func (c *controller) unbalance(ctx context.Context, s *core.Service) error {
	b, err := c.balancer(ctx, s)
	if err != nil || b == nil {
		return err
	}
	return c.deleteBalancer(ctx, s, b)
}

func (c *controller) deleteBalancer(ctx context.Context, s *core.Service, b *lb.LB) error {
	if err := c.note(ctx, s, ""); err != nil {
		return err
	}
	if b.Name != c.name(s) {
		c.Log(fmt.Sprintf("load balancer for service %s/%s was renamed, not removing", s.Namespace, s.Name))
		return nil
	}
	return c.lbs.DeleteLB(&lb.ZonedAPIDeleteLBRequest{Zone: b.Zone, LBID: b.ID, ReleaseIP: len(reserved(s)) == 0}, scw.WithContext(ctx))
}

// attach joins a load balancer to the private network, with the reserved address, if any. It detaches all others.
func (c *controller) attach(ctx context.Context, s *core.Service, b *lb.LB) error {
	network := c.Env["PN_ID"]
	if network == "" {
		return nil
	}
	have, err := c.lbs.ListLBPrivateNetworks(&lb.ZonedAPIListLBPrivateNetworksRequest{Zone: b.Zone, LBID: b.ID}, scw.WithContext(ctx))
	if err != nil {
		return err
	}
	for _, n := range have.PrivateNetwork {
		if n.PrivateNetworkID == network {
			continue
		}
		if err := c.lbs.DetachPrivateNetwork(&lb.ZonedAPIDetachPrivateNetworkRequest{
			Zone: b.Zone, LBID: b.ID, PrivateNetworkID: n.PrivateNetworkID}, scw.WithContext(ctx)); err != nil {
			return fmt.Errorf("detaching the private network %s: %w", n.PrivateNetworkID, err)
		}
	}
	if slices.ContainsFunc(have.PrivateNetwork, func(n *lb.PrivateNetwork) bool { return n.PrivateNetworkID == network }) {
		return nil
	}
	var ids []string
	if id := s.Annotations[annotation+"private-ip-ids"]; id != "" {
		ids = []string{id}
	}
	_, err = c.lbs.AttachPrivateNetwork(&lb.ZonedAPIAttachPrivateNetworkRequest{Zone: b.Zone, LBID: b.ID, PrivateNetworkID: network, IpamIDs: ids}, scw.WithContext(ctx))
	return err
}

// ipMode says whether pods may bypass the load balancer.
func ipMode(s *core.Service) core.LoadBalancerIPMode {
	mode := core.LoadBalancerIPModeVIP
	if proxyProtocol(s) != lb.ProxyProtocolProxyProtocolNone {
		mode = core.LoadBalancerIPModeProxy
	}
	return cmp.Or(core.LoadBalancerIPMode(s.Annotations[annotation+"ip-mode"]), mode)
}

// ingress is where clients reach a load balancer.
func (c *controller) ingress(
	ctx context.Context, b *lb.LB, private bool, mode core.LoadBalancerIPMode,
) ([]core.LoadBalancerIngress, error) {
	var all []core.LoadBalancerIngress
	for _, ip := range b.IP {
		all = append(all, core.LoadBalancerIngress{IP: ip.IPAddress, IPMode: &mode})
	}
	if !private {
		return all, nil
	}
	region, err := b.Zone.Region()
	if err != nil {
		return nil, err
	}
	found, err := c.ipam.ListIPs(&ipam.ListIPsRequest{Region: region, ProjectID: &b.ProjectID, ResourceType: ipam.ResourceTypeLBServer,
		ResourceID: &b.ID, IsIPv6: new(bool)}, scw.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	for _, ip := range found.IPs {
		all = append(all, core.LoadBalancerIngress{IP: ip.Address.IP.String(), IPMode: &mode})
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no private network ip for lb %s", b.ID)
	}
	return all, nil
}
