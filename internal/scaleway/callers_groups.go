package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// groupCallers is the Callers of a public estate. Rules have no names, so a caller is known by its rule for Talos's
// API. That rule is added first and deleted last, so that a killed command leaves nothing that is not recognised.
type groupCallers struct {
	cloud *Cloud
	own   sync.Map // the set of each groupRule that Admit found missing
}

// groupRule identifies a rule of a security group.
type groupRule struct{ group, rule string }

func (s *groupCallers) Admit(ctx context.Context, address netip.Addr) (bool, error) {
	var added atomic.Bool
	err := s.cloud.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		missing := without(callerRules(poolOfGroup(c, g), single(address)), rulesOf(live))
		if len(missing) > 0 {
			added.Store(true)
		}
		for _, r := range missing {
			s.own.Store(groupRule{g.ID, r.String()}, true)
		}
		return addRules(ctx, c, g, missing)
	})
	return err == nil && added.Load(), err
}

func (s *groupCallers) Remove(ctx context.Context, chosen func(netip.Addr) bool) ([]netip.Addr, error) {
	var mu sync.Mutex
	var removed []netip.Addr
	var changed changedGroups
	err := s.cloud.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		rules := slices.DeleteFunc(s.removable(g, rulesOf(live)), func(r blueprint.Rule) bool {
			return !chosen(r.Range.Addr())
		})
		if len(rules) == 0 {
			changed.addUnsynced(c, g)
			return nil
		}

		for _, r := range slices.Backward(rules) {
			if err := deleteRules(ctx, c, g, live, []blueprint.Rule{r}); err != nil {
				return err
			}

			mu.Lock()
			removed = append(removed, r.Range.Addr())
			mu.Unlock()
		}
		changed.add(c, g)
		return nil
	})
	if err == nil {
		err = changed.await(ctx)
	}

	slices.SortFunc(removed, netip.Addr.Compare)
	return slices.Compact(removed), err
}

// removable returns the callers' rules in a group. An admin of the last up looks like no caller, so their rule for
// Talos's API counts only if this command has added it.
func (s *groupCallers) removable(g *instance.SecurityGroup, rules []blueprint.Rule) []blueprint.Rule {
	ofCallers := rulesOfCallers(s.cloud.estate, rules)
	for _, r := range without(rules, ofCallers) {
		if _, own := s.own.Load(groupRule{g.ID, r.String()}); own && r.PortFrom == blueprint.TalosPort {
			ofCallers = append(ofCallers, r)
		}
	}
	return ofCallers
}

func acceptTCP(from netip.Prefix, port int) blueprint.Rule {
	return blueprint.Rule{Action: "accept", Protocol: "TCP", Direction: "inbound", Range: from,
		PortFrom: port, PortTo: port}
}

// callerRules returns the rules that admit a caller to a pool's nodes.
func callerRules(pool string, from netip.Prefix) []blueprint.Rule {
	rules := []blueprint.Rule{acceptTCP(from, blueprint.TalosPort)}
	if pool == estate.ControlPlanePool {
		rules = append(rules, acceptTCP(from, blueprint.APIPort))
	}
	return rules
}

// rulesOfCallers returns those of a group's rules that commands have added for their own addresses. Nodes differ from
// callers in that they also reach the kubelet, and the admins of the last up in that they may ping. A rule for
// Kubernetes alone is nobody's, so a plan shows it.
func rulesOfCallers(e *estate.Estate, rules []blueprint.Rule) []blueprint.Rule {
	if !e.Admin.AdmitCaller || !e.Public() {
		return nil
	}
	has := func(r blueprint.Rule) bool { return len(without([]blueprint.Rule{r}, rules)) == 0 }

	var out []blueprint.Rule
	for _, r := range without(rules, blueprint.OnDemand(e)) {
		forTalos := r.Range.IsSingleIP() && r.String() == acceptTCP(r.Range, blueprint.TalosPort).String()
		ofAdmins := has(blueprint.Rule{Action: "accept", Protocol: "ICMP", Direction: "inbound", Range: r.Range})
		if !forTalos || ofAdmins || has(acceptTCP(r.Range, constants.KubeletPort)) {
			continue
		}
		out = append(out, r)

		ofUsers := slices.Contains(e.Admin.KubernetesCIDRs, estate.Prefix{Prefix: r.Range})
		if kubernetes := acceptTCP(r.Range, blueprint.APIPort); has(kubernetes) && !ofUsers {
			out = append(out, kubernetes)
		}
	}
	return out
}

// withoutCallers returns a group's rules as a plan compares them, and lists its callers in the inventory.
func (r *reader) withoutCallers(rules []blueprint.Rule) []blueprint.Rule {
	ofCallers := rulesOfCallers(r.estate, rules)
	for _, rule := range ofCallers {
		r.inv.noteAdmitted([]netip.Prefix{rule.Range})
	}
	return without(rules, ofCallers)
}
