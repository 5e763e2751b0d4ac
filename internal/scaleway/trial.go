package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// forAnswer is how long a node may take to answer. A connection is tried again after 1 and 3 seconds.
const forAnswer = 5 * time.Second

// tryRules replaces the rules of a pool's group. If its nodes answered this machine before and do not
// any more, it puts the old rules back.
func (c *Cloud) tryRules(ctx context.Context, j job, group string, ports []netip.AddrPort, want []blueprint.Rule) error {
	live, err := c.resources().ListRules(ctx, group)
	if err != nil {
		return err
	}
	old := rulesOf(live)
	if blueprint.RulesText(old) == blueprint.RulesText(want) {
		return nil
	}
	replace := func(ctx context.Context, rules []blueprint.Rule) error {
		if err := c.applyRules(ctx, group, rules); err != nil {
			return err
		}
		return errOf(c.resources().WaitGroup(ctx, j.name(), group, false))
	}
	reached := len(without(old, want)) > 0 && c.reaches(ctx, ports) // rules that only grow shut nobody out
	if err := replace(ctx, want); err != nil || !reached {
		return err
	}
	_ = api.Sleep(ctx, c.Pace.Settle) // the old rules may work for a moment
	if c.reaches(ctx, ports) {
		return nil
	}
	back, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	const why = "with the new rules, no node answers this machine"
	const do = "add your public address to admin.cidrs, then run the command again"
	if err := replace(back, old); err != nil {
		return outcome.Fail("the firewall of "+j.step.Name+" shuts you out", why+", and the old rules could not be put back", do).Because(err)
	}
	return outcome.Fail("the firewall of "+j.step.Name+" was not changed", why+", so bastide put the old rules back", do)
}

// adminPorts are the ports of a pool's nodes that are open to admins.
func (c *Cloud) adminPorts(pool string, at map[string]netip.Addr) []netip.AddrPort {
	var out []netip.AddrPort
	for _, n := range c.estate.Nodes() {
		if n.Pool != pool {
			continue
		}
		out = append(out, netip.AddrPortFrom(at[n.Name], blueprint.TalosPort))
		if n.Role == estate.RoleControlPlane {
			out = append(out, netip.AddrPortFrom(at[n.Name], blueprint.APIPort))
		}
	}
	return out
}

// trialPorts are those whose answer shows that this machine is in admin.cidrs. The Kubernetes API does not show that
// if others reach it too, so it then counts only while Talos's API is closed.
func (c *Cloud) trialPorts(pool string, at map[string]netip.Addr) []netip.AddrPort {
	ports := c.adminPorts(pool, at)
	closed := c.estate.Admin.TalosAPI == estate.TalosAPIOnDemand && !c.admits.Load()
	if closed || len(c.estate.Admin.KubernetesCIDRs) == 0 {
		return ports
	}
	return slices.DeleteFunc(ports, func(p netip.AddrPort) bool { return p.Port() != blueprint.TalosPort })
}

// Reaches reports whether a control plane node answers this machine.
func (c *Cloud) Reaches(ctx context.Context, known plan.Known) bool {
	return c.reaches(ctx, c.adminPorts(estate.ControlPlanePool, c.publicAddresses(known)))
}

// reaches reports whether a new connection to any of these ports is answered.
func (c *Cloud) reaches(ctx context.Context, ports []netip.AddrPort) bool {
	if c.Answers == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, forAnswer)
	defer cancel()
	answers := make(chan bool, len(ports))
	for _, p := range ports {
		go func() { answers <- c.Answers(ctx, p) }()
	}
	for range ports {
		if <-answers {
			return true
		}
	}
	return false
}
