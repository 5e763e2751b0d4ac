package maintain

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Guards are the steps that restrict access: the rules for tenants, the access of people, and the firewalls. The
// gateway has the addresses that the bastion admits. Other steps name the guards among their parts themselves.
var (
	guardAddOns = []string{estate.TenantsName, estate.SandboxName, estate.PeopleName, estate.HostFirewallName}
	guardKinds  = []blueprint.Kind{
		blueprint.KindSecurityGroup, blueprint.KindSecurityRules, blueprint.KindGateway,
		blueprint.KindSSHKey, blueprint.KindRecipients, blueprint.KindCredentials,
	}
)

func isGuard(s blueprint.Step) bool {
	if frontend, is := s.Spec.(blueprint.LBFrontend); is {
		return len(frontend.Rules) > 0 // the access list of the public endpoint
	}
	return slices.Contains(guardKinds, s.Kind) || (s.Kind == blueprint.KindAddOn && slices.Contains(guardAddOns, s.Name))
}

// markGuards finds the problems of guards, which are never mere information, and adds to each what differs.
func markGuards(r *round.Round) {
	r.Origins.Guards = nil
	if len(r.Seen.Causes) == 0 {
		return
	}
	for _, a := range r.Status.Survey.Plan().Actions {
		i := slices.IndexFunc(r.Seen.Causes, func(p problem.Problem) bool { return p.Subject == a.Step.ID })
		parts := r.Status.Survey.Live.Steps[a.Step.ID].Detail.Having(plan.Guards)
		if i < 0 || (!isGuard(a.Step) && len(parts) == 0) {
			continue
		}
		if !isGuard(a.Step) {
			a.Detail = parts
		}
		r.Origins.Guards = append(r.Origins.Guards, a.Step.ID)
		if what := differences(a); what != "" {
			r.Seen.Causes[i].What += ": " + what
		}
	}
}

// differences names the first objects or attributes of a step that are not as the file says.
func differences(a plan.Action) string {
	lines := a.Detail.Texts()
	if len(lines) == 0 && a.Op == plan.Update {
		for _, c := range a.Changes {
			lines = append(lines, fmt.Sprintf("%s is %q instead of %q", c.Attribute, c.Have, c.Want))
		}
	}
	const most = 3
	if more := len(lines) - most; more > 0 {
		lines = append(lines[:most], fmt.Sprintf("and %d more", more))
	}
	return strings.ReplaceAll(strings.Join(lines, "; "), "\n", " ")
}
