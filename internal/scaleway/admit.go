package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Switch opens and shuts the admins' way to the nodes, for admin.talosApi: onDemand. It is not safe for concurrent use.
type Switch interface {
	// Open admits admin.cidrs.
	Open(context.Context) error
	// Reopen admits them if another command has shut the way, and reports whether it did. Unless this run holds the
	// lock, it does not bring back a range that another run has revoked.
	Reopen(ctx context.Context, locked bool) (bool, error)
	// Withdraw leaves the way open for another command, without the ranges that Open added to the applied ones.
	Withdraw(context.Context) error
	// Shut ends that, also after a killed run.
	Shut(context.Context) error
}

// NewSwitch returns the switch for the estate's form.
func NewSwitch(c *Cloud) Switch {
	switch {
	case c.estate.Public():
		return groupSwitch{c}
	case c.estate.Admin.AdmitCaller:
		return &sharedBastion{cloud: c}
	}
	return &bastionSwitch{cloud: c}
}

// groupSwitch is the Switch of a public estate. The rules that let admins reach the Talos API exist only while a
// command needs them. Plans do not compare them, and a run that replaces the other rules keeps them.
type groupSwitch struct{ cloud *Cloud }

func (s groupSwitch) Open(ctx context.Context) error {
	return s.cloud.allow(ctx, func(string) []blueprint.Rule { return blueprint.OnDemand(s.cloud.estate) })
}

func (s groupSwitch) Reopen(ctx context.Context, locked bool) (bool, error) {
	var reopened atomic.Bool
	err := s.cloud.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		have := rulesOf(live)
		if len(have) == 0 { // a run has just created the group, and is about to set its rules
			return nil
		}

		for _, r := range without(blueprint.OnDemand(c.estate), have) {
			if !locked && revoked(r.Range, have) {
				continue
			}
			if err := c.addRule(ctx, g.ID, r); err != nil {
				return err
			}
			reopened.Store(true)
		}
		return nil
	})
	return reopened.Load(), err
}

// Withdraw does nothing. A rule of another file locks nobody out, and a plan shows it.
func (groupSwitch) Withdraw(context.Context) error { return nil }

// revoked reports whether a range is outside the admin.cidrs of the last up. Each group shows those in its ICMP rules.
func revoked(admin netip.Prefix, rules []blueprint.Rule) bool {
	return !slices.ContainsFunc(rules, func(r blueprint.Rule) bool {
		covers := r.Range.Contains(admin.Addr()) && r.Range.Bits() <= admin.Bits()
		return r.Protocol == "ICMP" && covers
	})
}

// LetIn opens the firewalls of all Instances to the servers of Elastic Metal that have an address by now.
func (c *Cloud) LetIn(ctx context.Context, known plan.Known) error {
	if !c.estate.Public() {
		return nil
	}
	c.letIn.Lock() // or two servers would add the same rules
	defer c.letIn.Unlock()
	at := c.publicAddresses(known)
	return c.allow(ctx, func(pool string) []blueprint.Rule {
		if pool != estate.ControlPlanePool && !slices.ContainsFunc(c.estate.Pools, func(p estate.Pool) bool { return p.Name == pool }) {
			return nil // it left the file
		}
		return blueprint.RulesOf(c.estate, pool, at)
	})
}

// allow adds the rules that a pool's group lacks.
func (c *Cloud) allow(ctx context.Context, rules func(pool string) []blueprint.Rule) error {
	return c.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		return addRules(ctx, c, g, without(rules(poolOfGroup(c, g)), rulesOf(live)))
	})
}

func poolOfGroup(c *Cloud, g *instance.SecurityGroup) string {
	pool := strings.TrimPrefix(stepOf(g.Tags), blueprint.ID(blueprint.KindSecurityGroup, c.estate.Name+"-"))
	pool, _, _ = strings.Cut(pool, "_") // the zone follows
	return pool
}

// addRules adds rules to a group, and waits until they apply.
func addRules(ctx context.Context, c *Cloud, g *instance.SecurityGroup, missing []blueprint.Rule) error {
	for _, r := range missing { // one by one: another run may change the others now
		if err := c.addRule(ctx, g.ID, r); err != nil {
			return err
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return awaitRules(ctx, c, g)
}

// awaitRules waits until the changed rules of a group apply.
func awaitRules(ctx context.Context, c *Cloud, g *instance.SecurityGroup) error {
	return errOf(c.resources().WaitGroup(ctx, "security-group "+g.Name, g.ID, false))
}

// addRule adds a rule to a group, once.
func (c *Cloud) addRule(ctx context.Context, group string, r blueprint.Rule) error {
	request := &instance.CreateSecurityGroupRuleRequest{Zone: c.Zone, SecurityGroupID: group,
		Protocol: instance.SecurityGroupRuleProtocol(r.Protocol), Direction: instance.SecurityGroupRuleDirection(r.Direction),
		Action: instance.SecurityGroupRuleAction(r.Action), IPRange: ipNet(r.Range)}
	if r.PortFrom != 0 {
		request.DestPortFrom, request.DestPortTo = scw.Uint32Ptr(uint32(r.PortFrom)), scw.Uint32Ptr(uint32(r.PortTo))
	}
	return errOf(api.Ensure(ctx, c.Caller, resources.ForGroup,
		func(ctx context.Context) (*instance.SecurityGroupRule, bool, error) {
			live, err := c.resources().ListRules(ctx, group)
			i := slices.IndexFunc(live, func(l *instance.SecurityGroupRule) bool {
				return len(without([]blueprint.Rule{r}, rulesOf([]*instance.SecurityGroupRule{l}))) == 0
			})
			if err != nil || i < 0 {
				return nil, false, err
			}
			return live[i], true, nil
		},
		func(ctx context.Context) (*instance.SecurityGroupRule, error) {
			answer, err := c.instances.CreateSecurityGroupRule(request, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return answer.Rule, nil
		}))
}

// Admitted says that a Switch is open, so that the groups and the gateway that this run changes stay open.
func (c *Cloud) Admitted() { c.admits.Store(true) }

func (s groupSwitch) Shut(ctx context.Context) error {
	var changed changedGroups
	err := s.cloud.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		opening := blueprint.OnDemand(c.estate)
		if isShut := len(without(opening, rulesOf(live))) == len(opening); isShut {
			changed.addUnsynced(c, g)
			return nil
		}

		changed.add(c, g)
		return deleteRules(ctx, c, g, live, opening)
	})
	if err != nil {
		return err
	}
	return changed.await(ctx)
}

// deleteRules deletes those of a group's live rules that are unwanted.
func deleteRules(
	ctx context.Context, c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule,
	unwanted []blueprint.Rule,
) error {
	for _, r := range live {
		if len(without(rulesOf([]*instance.SecurityGroupRule{r}), unwanted)) > 0 || !r.Editable {
			continue
		}
		err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return c.instances.DeleteSecurityGroupRule(&instance.DeleteSecurityGroupRuleRequest{Zone: c.Zone,
				SecurityGroupID: g.ID, SecurityGroupRuleID: r.ID}, scw.WithContext(ctx))
		})
		if err != nil && !api.NotFound(err) {
			return err
		}
	}
	return nil
}

func (c *Cloud) eachGroup(ctx context.Context, do func(*Cloud, *instance.SecurityGroup, []*instance.SecurityGroupRule) error) error {
	for _, zone := range c.used() {
		f, there := &found{}, c.in(zone)
		if err := there.findGroups(ctx, f); err != nil {
			return err
		}
		if err := api.Together(ctx, len(f.groups), func(_ context.Context, i int) error {
			return do(there, f.groups[i], f.rules[f.groups[i].ID])
		}); err != nil {
			return err
		}
	}
	return nil
}

// without returns the rules that are not among others.
func without(rules, others []blueprint.Rule) []blueprint.Rule {
	return slices.DeleteFunc(slices.Clone(rules), func(r blueprint.Rule) bool {
		return slices.ContainsFunc(others, func(o blueprint.Rule) bool { return o.String() == r.String() })
	})
}
