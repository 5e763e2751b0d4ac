package tofu

import (
	"fmt"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func (x *exporter) vpc(r Resource, s blueprint.VPC) {
	x.resource(r).set("name", s.Name).some("tags", r.Tags)
}

func (x *exporter) privateNetwork(r Resource, s blueprint.PrivateNetwork) {
	x.resource(r).set("name", s.Name).set("vpc_id", x.id(s.VPC)).some("tags", r.Tags).open("ipv4_subnet").set("subnet", s.CIDR)
}

func (x *exporter) privateAddress(r Resource, s blueprint.Address) {
	b := x.resource(r).set("address", s.Address).some("tags", r.Tags)
	b.open("source").set("private_network_id", x.id(s.Network))
	b.ignore("The provider reads back only the subnet, not its network.", "source")
}

// publicAddress keeps the address: certificates contain it, and Scaleway does not give it back.
func (x *exporter) publicAddress(r Resource) { x.resource(r).set("tags", r.Tags).keep() }

func (x *exporter) sshKey(r Resource, s blueprint.SSHKey) {
	x.resourceAt(r, r.ID).set("name", r.Name).set("public_key", s.PublicKey).some("disabled", s.Disabled)
}

func (x *exporter) gateway(r Resource, s blueprint.Gateway) {
	x.resource(r).set("name", s.Name).set("type", s.Type).set("ip_id", x.id(s.IP)).
		set("bastion_enabled", s.BastionPort != 0).some("bastion_port", s.BastionPort).
		some("allowed_ip_ranges", each(s.BastionAllowed, netip.Prefix.String)).some("tags", r.Tags)
	if x.labels[s.IP] != "" {
		x.output("bastion", "The way into the private network",
			expr(fmt.Sprintf(`"ssh://bastion@${%s}:${%s}"`, x.attribute(s.IP, "address"), x.attribute(r.Step, "bastion_port"))))
	}
}

func (x *exporter) gatewayNetwork(r Resource, s blueprint.GatewayNetwork) {
	x.resource(r).set("gateway_id", x.id(s.Gateway)).set("private_network_id", x.id(s.Network)).set("enable_masquerade", s.NAT).
		open("ipam_config").set("ipam_ip_id", x.id(s.Address)).set("push_default_route", s.DefaultRoute)
}

func (x *exporter) securityGroup(r Resource, s blueprint.SecurityGroup) {
	b := x.resource(r).set("name", s.Name).some("description", s.Description).set("stateful", s.Stateful).
		set("inbound_default_policy", s.InboundDefault).set("outbound_default_policy", s.OutboundDefault).
		set("enable_default_security", s.BlocksMail).some("tags", r.Tags)
	for rules := r.Rules; len(rules) > 0; {
		n := slices.IndexFunc(rules, func(other blueprint.Rule) bool {
			other.Range = rules[0].Range
			return other != rules[0]
		})
		if n < 0 {
			n = len(rules)
		}
		x.rules(b, rules[:n])
		rules = rules[n:]
	}
	var twice []expr
	count := map[string]int{}
	for _, rule := range r.Rules {
		if rule.Range.Bits() == 32 {
			twice = append(twice, expr(fmt.Sprintf("%s_rule[%d].ip", rule.Direction, count[rule.Direction])))
		}
		count[rule.Direction]++
	}
	if len(twice) > 0 {
		x.override(r).ignore("The provider imports each /32 a second time, as the deprecated ip. Changes of ip_range still count.", twice...)
	}
}

// rules writes one block for rules that differ only in their range.
func (x *exporter) rules(group *block, rules []blueprint.Rule) {
	first, name := rules[0], rules[0].Direction+"_rule"
	ranges := each(rules, func(r blueprint.Rule) expr { return x.addressRange(r.Range) })
	from := ranges[0]
	var b *block
	if len(rules) == 1 {
		b = group.open(name)
	} else {
		b, from = group.open("dynamic", name).set("for_each", ranges).open("content"), expr(name+".value")
	}
	b.set("action", first.Action).set("protocol", first.Protocol)
	if first.PortTo == 0 {
		b.some("port", first.PortFrom)
	} else {
		b.set("port_range", fmt.Sprintf("%d-%d", first.PortFrom, first.PortTo))
	}
	b.set("ip_range", from)
}

func (x *exporter) balancer(r Resource, s blueprint.LoadBalancer) {
	b := x.resource(r).set("name", s.Name).some("description", s.Description).set("type", s.Type).
		set("ssl_compatibility_level", s.TLS)
	if r.Step == blueprint.ID(r.Kind, x.estate.PublicAPIBalancer()) {
		b.set("ip_ids", x.ids(blueprint.PublicAPIAddress(x.estate)))
	} else {
		b.set("assign_flexible_ip", !s.Private)
	}
	b.some("tags", r.Tags)
	if a, attached := part[blueprint.LBAttachment](x, r); attached {
		b.open("private_network").set("private_network_id", x.id(a.Network)).some("ipam_ids", x.ids(a.Address))
	}
	b.ignore("The provider cannot read this back, and would replace the load balancer.", "assign_flexible_ip")
}

func (x *exporter) backend(r Resource, s blueprint.LBBackend) {
	x.resource(r).set("lb_id", x.id(s.LoadBalancer)).set("name", s.Name).
		set("forward_protocol", blueprint.Protocol).set("forward_port", s.Port).set("forward_port_algorithm", blueprint.Algorithm).
		set("server_ips", each(s.Servers, x.address)).set("on_marked_down_action", blueprint.OnMarkedDown).
		set("max_retries", blueprint.Retries).set("redispatch_attempt_count", blueprint.Redispatch).
		set("timeout_connect", blueprint.DialTimeout).set("timeout_server", blueprint.IdleTimeout).set("timeout_tunnel", blueprint.IdleTimeout).
		set("health_check_delay", blueprint.CheckDelay).set("health_check_timeout", blueprint.CheckTimeout).
		set("health_check_max_retries", blueprint.CheckRetries)
}

func (x *exporter) frontend(r Resource, s blueprint.LBFrontend) {
	b := x.resource(r).set("lb_id", x.id(s.LoadBalancer)).set("backend_id", x.id(s.Backend)).set("name", s.Name).
		set("inbound_port", s.Port).set("timeout_client", s.Idle)
	if p := x.estate.Kubernetes.PublicAPI; p != nil && r.Step == blueprint.ID(r.Kind, x.estate.PublicAPIBalancer()) {
		rule := func(action string, ranges ...string) {
			acl := b.open("acl").set("name", "bastide-"+action)
			acl.open("action").set("type", action)
			acl.open("match").set("ip_subnet", ranges)
		}
		rule("allow", each(p.CIDRs, estate.Prefix.String)...)
		rule("deny", blueprint.Everybody)
	}
}
