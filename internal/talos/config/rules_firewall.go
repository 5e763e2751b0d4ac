package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
)

const (
	unfiltered  = "nothing else filters traffic inside the private network: security groups filter public interfaces, and Instances have none"
	ownRule     = "add a NetworkRuleConfig under another name for what you want to open"
	actionField = network.DefaultActionConfig + ".ingress"
	rangeField  = network.RuleConfigKind + ".ingress"
)

// firewall: the default stays block, bastide's own rules stay, and no rule is for everyone. It
// refuses instead of warning, because nobody notices an open port.
func (r rules) firewall(p config.Provider, _ *v1alpha1.Config) *breach {
	if len(r.openings) == 0 {
		return nil // the security group filters
	}
	if p.NetworkRules().DefaultAction() != nethelpers.DefaultActionBlock {
		return newBreach(actionField, "is not block", unfiltered, "remove it, and "+ownRule)
	}
	found := map[string]*network.RuleConfigV1Alpha1{}
	for _, d := range p.Documents() {
		if rule, ok := d.(*network.RuleConfigV1Alpha1); ok {
			found[rule.MetaName] = rule
		}
	}
	for _, d := range r.openings {
		want, ok := d.(*network.RuleConfigV1Alpha1)
		if !ok {
			continue
		}
		have := found[want.MetaName]
		if have == nil || !sameOpening(have, want) {
			return newBreach(network.RuleConfigKind+".name", want.MetaName+" differs from bastide's rule",
				"nodes, tunnel and load balancer reach each other by it", ownRule)
		}
		delete(found, want.MetaName) // edge may open it to everybody
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if b := everybody(found[name]); b != nil {
			return b
		}
	}
	return nil
}

// The largest blocks of private addresses: 10.0.0.0/8 and fc00::/7.
const (
	widest4 = 8
	widest6 = 7
)

// everybody finds a range that is wider than any private network.
func everybody(rule *network.RuleConfigV1Alpha1) *breach {
	if len(rule.Ingress) == 0 {
		return newBreach(rangeField, "of "+rule.MetaName+" names no range", "it does not say who may come in",
			"name the ranges that may come in")
	}
	for _, in := range rule.Ingress {
		least := widest4
		if in.Subnet.Addr().Is6() {
			least = widest6
		}
		if in.Subnet.IsValid() && in.Subnet.Bits() < least {
			return newBreach(rangeField,
				fmt.Sprintf("of %s holds %s, which is wider than any private network,", rule.MetaName, in.Subnet),
				unfiltered, "name the ranges that may come in")
		}
	}
	return nil
}

func sameOpening(a, b *network.RuleConfigV1Alpha1) bool {
	return a.Protocol() == b.Protocol() && reflect.DeepEqual(a.PortRanges(), b.PortRanges()) &&
		reflect.DeepEqual(a.Subnets(), b.Subnets()) && len(a.ExceptSubnets()) == len(b.ExceptSubnets())
}

// accepts finds a patch that accepts by default. After merging it would be invisible: accept is
// the empty value.
func accepts(patch config.Provider) *breach {
	if c := patch.RawV1Alpha1(); c != nil && c.ClusterConfig != nil && c.ClusterConfig.APIServerConfig != nil && slices.Contains(c.ClusterConfig.APIServerConfig.AdmissionControlConfig, nil) {
		return newBreach("cluster.apiServer.admissionControl", "has an empty element",
			"Talos's library cannot merge it", "remove it")
	}
	for _, d := range patch.Documents() {
		if action, ok := d.(*network.DefaultActionConfigV1Alpha1); ok && action.Ingress == nethelpers.DefaultActionAccept {
			return newBreach(actionField, "is accept", unfiltered, "remove it, and "+ownRule)
		}
	}
	return nil
}

// plugIn names the network plug-in: flannel, custom or none.
func plugIn(p config.Provider) string {
	if p.K8sFlannelCNIConfig() != nil {
		return constants.FlannelCNI
	}
	if c := p.RawV1Alpha1(); c != nil && c.ClusterConfig != nil && c.ClusterConfig.ClusterNetwork != nil {
		return c.ClusterConfig.CNI().Name()
	}
	return constants.NoneCNI
}
