package scaleway

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applySecurityGroup makes the nodes' own group. The one that a zone gives to
// servers without a group is open and, in a new zone, not even stateful.
func (c *Cloud) applySecurityGroup(ctx context.Context, j job, want blueprint.SecurityGroup) (plan.Observed, error) {
	in, out := instance.SecurityGroupPolicy(want.InboundDefault), instance.SecurityGroupPolicy(want.OutboundDefault)
	g, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForGroup,
		claimed(c, j.step, c.tags(j.step), c.resources().ListSecurityGroups,
			func(v *instance.SecurityGroup) []string { return v.Tags }),
		func(ctx context.Context) (*instance.SecurityGroup, error) {
			r, err := c.instances.CreateSecurityGroup(&instance.CreateSecurityGroupRequest{Zone: c.Zone, Project: &c.Project, Name: j.step.Name,
				Tags: c.tags(j.step), Description: want.Description, Stateful: want.Stateful, InboundDefaultPolicy: in, OutboundDefaultPolicy: out,
				EnableDefaultSecurity: new(true)}, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(r.SecurityGroup)
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if g, err = c.resources().WaitGroup(ctx, j.name(), g.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	if g.Stateful != want.Stateful || g.InboundDefaultPolicy != in || g.OutboundDefaultPolicy != out || g.Name != want.Name ||
		g.Description != want.Description || want.BlocksMail && !g.EnableDefaultSecurity {
		blocks := want.BlocksMail || g.EnableDefaultSecurity
		if err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return errOf(c.instances.UpdateSecurityGroup(&instance.UpdateSecurityGroupRequest{Zone: c.Zone, SecurityGroupID: g.ID, Name: &want.Name,
				Description: &want.Description, EnableDefaultSecurity: &blocks, Stateful: &want.Stateful,
				InboundDefaultPolicy: in, OutboundDefaultPolicy: out}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	if !want.BlocksMail && g.EnableDefaultSecurity {
		if err := c.allowMail(ctx, j.name(), g.ID, fresh); err != nil {
			return plan.Observed{}, err
		}
	}
	if !c.estate.Public() { // there the rules are a step of their own
		if err := c.applyRules(ctx, g.ID, want.Rules); err != nil {
			return plan.Observed{}, err
		}
	}
	if g, err = c.resources().WaitGroup(ctx, j.name(), g.ID, fresh); err != nil {
		return plan.Observed{}, err
	}
	return j.done(g.ID, want.Zone, string(g.State), want), nil
}

// applyRules replaces the group's rules where they differ.
func (c *Cloud) applyRules(ctx context.Context, group string, want []blueprint.Rule) error {
	live, err := c.resources().ListRules(ctx, group)
	if err != nil {
		return err
	}
	if blueprint.RulesText(rulesOf(live)) == blueprint.RulesText(want) {
		return nil
	}
	set := &instance.SetSecurityGroupRulesRequest{Zone: c.Zone, SecurityGroupID: group, Rules: []*instance.SetSecurityGroupRulesRequestRule{}}
	for _, r := range want {
		rule := &instance.SetSecurityGroupRulesRequestRule{Action: instance.SecurityGroupRuleAction(r.Action),
			Protocol:  instance.SecurityGroupRuleProtocol(r.Protocol),
			Direction: instance.SecurityGroupRuleDirection(r.Direction), IPRange: ipNet(r.Range), Editable: scw.BoolPtr(true)}
		// A port that is left out, or 0, means every port.
		if r.PortFrom != 0 {
			rule.DestPortFrom = scw.Uint32Ptr(uint32(r.PortFrom))
			rule.DestPortTo = scw.Uint32Ptr(uint32(max(r.PortFrom, r.PortTo)))
		} else if r.Protocol != "ICMP" {
			return fmt.Errorf("the rule %q names no port and would open every one", r)
		}
		set.Rules = append(set.Rules, rule)
	}
	return c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
		return errOf(c.instances.SetSecurityGroupRules(set, scw.WithContext(ctx)))
	})
}

// rulesOf leaves out the rules against outgoing mail that Scaleway adds to every
// group and that cannot be edited.
func rulesOf(live []*instance.SecurityGroupRule) []blueprint.Rule {
	var out []blueprint.Rule
	for _, r := range live {
		if !r.Editable {
			continue
		}
		rule := blueprint.Rule{Action: string(r.Action), Protocol: string(r.Protocol), Direction: string(r.Direction)}
		rule.Range, _ = prefix(r.IPRange)
		if r.DestPortFrom != nil {
			rule.PortFrom, rule.PortTo = int(*r.DestPortFrom), int(*r.DestPortFrom)
		}
		if r.DestPortTo != nil {
			rule.PortTo = int(*r.DestPortTo)
		}
		out = append(out, rule)
	}
	return out
}

func (c *Cloud) applyPlacementGroup(ctx context.Context, j job, want blueprint.PlacementGroup) (plan.Observed, error) {
	kind, mode := instance.PlacementGroupPolicyType(want.Policy), instance.PlacementGroupPolicyMode(want.Mode)
	g, err := api.Ensure(ctx, c.Caller, resources.ForGroup,
		claimed(c, j.step, c.tags(j.step),
			planned(j, c.resources().ListPlacementGroups, func(v *instance.PlacementGroup) string { return v.ID }),
			func(v *instance.PlacementGroup) []string { return v.Tags }),
		func(ctx context.Context) (*instance.PlacementGroup, error) {
			r, err := c.instances.CreatePlacementGroup(&instance.CreatePlacementGroupRequest{Zone: c.Zone, Project: &c.Project, Name: j.step.Name,
				Tags: c.tags(j.step), PolicyType: kind, PolicyMode: mode}, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(r.PlacementGroup)
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if g.PolicyType != kind || g.PolicyMode != mode || g.Name != want.Name {
		err = c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return errOf(c.instances.UpdatePlacementGroup(&instance.UpdatePlacementGroupRequest{Zone: c.Zone, PlacementGroupID: g.ID,
				Name: &want.Name, PolicyType: &kind, PolicyMode: &mode}, scw.WithContext(ctx)))
		})
	}
	return j.done(g.ID, want.Zone, present, want), err
}

func (r *reader) securityGroups() {
	for _, g := range r.f.groups {
		v := resources.GroupVerdict(g)
		rules := r.withoutCallers(rulesOf(r.f.rules[g.ID]))
		spec := blueprint.SecurityGroup{Name: g.Name, Description: g.Description, Zone: string(g.Zone), Stateful: g.Stateful,
			InboundDefault: string(g.InboundDefaultPolicy), OutboundDefault: string(g.OutboundDefaultPolicy), BlocksMail: g.EnableDefaultSecurity}
		it := Item{Step: stepOf(g.Tags), Name: g.Name, CloudID: g.ID, Zone: string(g.Zone), Status: v.Status, Settled: v.Done, Broken: v.Failed,
			Created: orZero(g.CreationDate)}
		_, name, _ := strings.Cut(it.Step, "/")
		if rules = without(rules, blueprint.OnDemand(r.estate)); !r.estate.Public() {
			spec.Rules = rules
		} else if name != "" && len(rules) > 0 {
			own := it
			own.Step, own.on = blueprint.ID(blueprint.KindSecurityRules, name), g.ID
			own.Kind, own.Spec = blueprint.KindSecurityRules, blueprint.SecurityRules{Group: it.Step, Rules: rules}
			r.inv.Items = append(r.inv.Items, own) // not add: the ID is the group's
		}
		it.Spec = spec
		r.add(it)
	}
}

func (r *reader) placementGroups() {
	for _, g := range r.f.placements {
		isMember := func(s *instance.Server) bool { return orZero(s.PlacementGroup).ID == g.ID }
		inUse := slices.ContainsFunc(r.f.servers, isMember)
		r.claim(g.Tags, nil, Item{Name: g.Name, CloudID: g.ID, Zone: string(g.Zone), Settled: true, inUse: inUse,
			Spec: blueprint.PlacementGroup{Name: g.Name, Zone: string(g.Zone), Policy: string(g.PolicyType), Mode: string(g.PolicyMode)}})
	}
}

var securityGroupHandler = handler{
	list:  (*Cloud).findGroups,
	claim: (*reader).securityGroups,
	apply: applying((*Cloud).applySecurityGroup),
	remove: deleting(func(c *Cloud, zone scw.Zone, id string, with scw.RequestOption) error {
		return c.instances.DeleteSecurityGroup(&instance.DeleteSecurityGroupRequest{Zone: zone, SecurityGroupID: id}, with)
	}),
	command: deleteInZone("instance", "security-group"),
}

var placementGroupHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.placements, err = listOurs(ctx, c, f, c.resources().ListPlacementGroups)
		return err
	},
	claim: (*reader).placementGroups,
	apply: applying((*Cloud).applyPlacementGroup),
	remove: deleting(func(c *Cloud, zone scw.Zone, id string, with scw.RequestOption) error {
		return c.instances.DeletePlacementGroup(&instance.DeletePlacementGroupRequest{Zone: zone, PlacementGroupID: id}, with)
	}),
	command: deleteInZone("instance", "placement-group"),
}
