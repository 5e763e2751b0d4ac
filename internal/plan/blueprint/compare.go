package blueprint

import (
	"fmt"
	"strings"
)

func (s VPC) Attributes() []Attribute { return []Attribute{inPlace("name", s.Name)} }

func (s PrivateNetwork) Attributes() []Attribute {
	return []Attribute{routine("name", s.Name), fixed("vpc", s.VPC), fixed("range", s.CIDR.String())}
}

func (s SSHKey) Attributes() []Attribute {
	return []Attribute{fixed("key", s.PublicKey), routine("disabled", fmt.Sprint(s.Disabled))}
}

func (s GatewayIP) Attributes() []Attribute {
	return []Attribute{fixed("zone", s.Zone), assigned("address", s.Address)}
}

func (s Gateway) Attributes() []Attribute {
	return []Attribute{
		routine("name", s.Name), fixed("zone", s.Zone), fixed("type", strings.ToUpper(s.Type)), fixed("ip", s.IP),
		inPlace("bastion", s.bastion()), inPlace("bastion ranges", joinSorted(s.BastionAllowed, " ")),
	}
}

func (s Gateway) bastion() string {
	if s.BastionPort == 0 {
		return "off"
	}
	if s.ShutAtRest {
		return fmt.Sprintf("shut at rest, port %d", s.BastionPort)
	}
	return fmt.Sprintf("on, port %d", s.BastionPort)
}

func (s Address) Attributes() []Attribute {
	return []Attribute{fixed("network", s.Network), fixed("address", s.Address.String())}
}

func (s GatewayNetwork) Attributes() []Attribute {
	return []Attribute{
		fixed("gateway", s.Gateway), fixed("network", s.Network), fixed("address", s.Address),
		inPlace("nat", fmt.Sprint(s.NAT)), inPlace("default route", fmt.Sprint(s.DefaultRoute)),
	}
}

// RulesText is the canonical form of rules, whose order changes between reads.
func RulesText(rules []Rule) string { return joinSorted(rules, "; ") }

func (s SecurityGroup) Attributes() []Attribute {
	return []Attribute{
		routine("name", s.Name), routine("description", s.Description), fixed("zone", s.Zone), inPlace("stateful", fmt.Sprint(s.Stateful)),
		inPlace("inbound default", s.InboundDefault), inPlace("outbound default", s.OutboundDefault),
		routine(BlocksMailAttribute, fmt.Sprint(s.BlocksMail)), inPlace("rules", RulesText(s.Rules)),
	}
}

// String formats a rule as one line.
func (r Rule) String() string {
	port := ""
	if r.PortFrom != 0 {
		port = fmt.Sprintf(" %d", r.PortFrom)
		if r.PortTo > r.PortFrom {
			port += fmt.Sprintf("-%d", r.PortTo)
		}
	}
	return fmt.Sprintf("%s %s %s%s %s", r.Direction, r.Action, r.Protocol, port, r.Range)
}

func (s PlacementGroup) Attributes() []Attribute {
	return []Attribute{routine("name", s.Name), fixed("zone", s.Zone), inPlace("policy", s.Policy), inPlace("mode", s.Mode)}
}

func (s Volume) Attributes() []Attribute {
	origin := fixed("snapshot", s.Snapshot)
	if s.Image != "" {
		origin = fixed("image", s.Image)
	}
	return []Attribute{
		routine("name", s.Name), fixed("zone", s.Zone), grow("size", s.Size.String()), inPlace("iops", fmt.Sprint(s.IOPS)),
		origin, s.Key.attribute(),
	}
}

// Autoscaled is the attribute of a server that says whether the autoscaler may delete it. It is a tag, so an
// autoscaler with an outdated file sees it too.
const (
	Autoscaled    = "autoscaled"
	TagAutoscaled = "bastide:autoscaled"
)

func (s Server) Attributes() []Attribute {
	public := fixed("public addresses", "0") // a person has to remove others
	if len(s.PublicIPs) > 0 {
		public = inPlace(public.Name, strings.Join(s.PublicIPs, " "))
	}
	return []Attribute{
		routine("name", s.Name), fixed("zone", s.Zone), inPlace("type", s.Type), fixed("volumes", strings.Join(s.Volumes, " ")),
		inPlace("security group", s.SecurityGroup), inPlace("placement group", s.PlacementGroup),
		public, routine("dynamic address", fmt.Sprint(s.DynamicIP)), routine(Autoscaled, fmt.Sprint(s.Autoscaled)),
	}
}

func (s PrivateNIC) Attributes() []Attribute {
	return []Attribute{fixed("server", s.Server), fixed("network", s.Network), fixed("address", s.Address)}
}

func (s Power) Attributes() []Attribute {
	return []Attribute{fixed("server", s.Server), inPlace("state", s.State)}
}

func (s LoadBalancer) Attributes() []Attribute {
	return []Attribute{
		routine("name", s.Name), routine("description", s.Description), fixed("zone", s.Zone), fixed("type", strings.ToUpper(s.Type)),
		fixed("private", fmt.Sprint(s.Private)), routine("tls", s.TLS),
	}
}

func (s LBAttachment) Attributes() []Attribute {
	return []Attribute{fixed("load balancer", s.LoadBalancer), fixed("network", s.Network), fixed("address", s.Address)}
}

func (s LBBackend) Attributes() []Attribute {
	return []Attribute{
		fixed("load balancer", s.LoadBalancer), routine("name", s.Name), inPlace("port", fmt.Sprint(s.Port)),
		inPlace("servers", joinSorted(s.Servers, " ")), routine("forwarding", s.Forwarding), routine("retries", s.Retries),
		routine("timeouts", s.Timeouts), routine("health check", s.Check),
	}
}

func (s LBFrontend) Attributes() []Attribute {
	return []Attribute{
		fixed("load balancer", s.LoadBalancer), routine("name", s.Name), inPlace("backend", s.Backend), inPlace("port", fmt.Sprint(s.Port)),
		routine("idle timeout", s.Idle.String()), routine("denied", strings.Trim(fmt.Sprint(s.Denied), "[]")),
		{Name: AccessList, Value: strings.Join(s.Rules, ", then "), Mutable: InPlace, Routine: len(s.Rules) == 0},
	}
}

func (s Machine) Attributes() []Attribute {
	return []Attribute{{Name: "configuration", Value: s.Digest, Unknown: s.Pending, Mutable: InPlace}}
}

func (s EtcdBootstrap) Attributes() []Attribute {
	out := []Attribute{fixed("bootstrapped", fmt.Sprint(s.Done))}
	if s.Snapshot != "" {
		out = append(out, inPlace("snapshot", s.Snapshot))
	}
	return out
}

func (s EtcdMembers) Attributes() []Attribute {
	return []Attribute{inPlace("voters", strings.Join(s.Voters, " "))}
}

func (s KubernetesNodes) Attributes() []Attribute {
	return []Attribute{inPlace("ready", strings.Join(s.Ready, " ")), routine("cordoned", strings.Join(s.Cordoned, " ")),
		routine(RelabelAttribute, strings.Join(s.Relabel, " ")), routine("rejoining", strings.Join(s.Rejoining, " "))}
}

// RelabelAttribute lists the nodes whose labels or taints are not as the file says.
const RelabelAttribute = "labels or taints differ"

// BlocksMailAttribute is the attribute of a security group that says whether it blocks outgoing mail.
const BlocksMailAttribute = "blocks mail"
