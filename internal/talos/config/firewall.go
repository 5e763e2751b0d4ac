package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
)

// firewall is the node's own ingress firewall. Security groups filter public
// traffic alone, so inside the private network nothing else filters.
//
// Under block Talos itself still lets through what comes in on lo, what belongs
// to a connection that the node opened, ICMP at a low rate, traffic from pods
// and services to pods and services, and pods' questions to the host's DNS
// (nftables_chain_config.go of Talos). The rest is said here.
//
// A pod that speaks to the node it runs on keeps its own address: masquerading
// is for what leaves the node. Without the pods' range a controller that happens
// to run next to an API server would not reach it.
func (r *Renderer) firewall(n estate.Node, a Addresses) []documents.Document {
	if r.estate.Public() && n.Metal == nil {
		return nil // the security group filters
	}
	docs := []documents.Document{blocked()}
	for _, rule := range firewall.Rules(r.estate, n.Pool, a.Nodes) {
		from := rule.From
		if rule.Pods && !slices.Contains(from, r.estate.Network.Pods.Prefix) {
			// the order decides the digest of running nodes
			from = slices.Insert(slices.Clone(from), 1, r.estate.Network.Pods.Prefix)
		}
		if rule.Protocol != "icmp" { // Talos lets it in itself
			docs = append(docs, opening(rule, from))
		}
	}
	return docs
}

func blocked() documents.Document {
	action := network.NewDefaultActionConfigV1Alpha1()
	action.Ingress = nethelpers.DefaultActionBlock
	return action
}

// First is the configuration that a node of Elastic Metal has before its own: only admins can send that.
// Talos enforces it in maintenance mode too, because it is the active one (acquire.go and
// nftables_chain_config.go of Talos).
func First(e *estate.Estate) (string, error) {
	rule := firewall.Unconfigured(e)
	docs, err := container.New(blocked(), opening(rule, rule.From))
	if err != nil {
		return "", err
	}
	text, err := encode(docs)
	return string(text), err
}

func opening(from firewall.Rule, ranges []netip.Prefix) *network.RuleConfigV1Alpha1 {
	rule := network.NewRuleConfigV1Alpha1()
	rule.MetaName = rulePrefix + from.Name
	rule.PortSelector.Protocol = nethelpers.ProtocolTCP
	if from.Protocol == "udp" {
		rule.PortSelector.Protocol = nethelpers.ProtocolUDP
	}
	rule.PortSelector.Ports = network.PortRanges{{Lo: uint16(from.First), Hi: uint16(from.Last)}}
	for _, p := range ranges {
		rule.Ingress = append(rule.Ingress, network.IngressRule{Subnet: p.Masked()})
	}
	return rule
}

// Opened says whether a rule on any node opens a port to anybody. Whom it lets in,
// and on which nodes, is the user's choice.
func Opened(configs []Rendered, protocol string, port int) bool {
	for _, c := range configs {
		for _, rule := range c.provider.NetworkRules().Rules() {
			if rule.Protocol().String() != protocol {
				continue
			}
			for _, r := range rule.PortRanges() {
				if int(r[0]) <= port && port <= int(r[1]) {
					return true
				}
			}
		}
	}
	return false
}

// NodePortsPatch opens the ports that Kubernetes gives to such Services to the
// private network, where load balancers are too.
func NodePortsPatch(e *estate.Estate) string {
	var b strings.Builder
	for _, protocol := range []string{"tcp", "udp"} {
		fmt.Fprintf(&b, `---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: nodeports-%s
portSelector: {ports: [30000-32767], protocol: %[1]s}
ingress: [{subnet: %s}]
`, protocol, e.Network.CIDR)
	}
	return strings.TrimPrefix(b.String(), "---\n")
}

// rulePrefix is how the names of bastide's own rules begin.
const rulePrefix = "bastide-"
