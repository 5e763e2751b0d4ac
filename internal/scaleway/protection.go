package scaleway

import (
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// RefuseDeleting refuses work that deletes some items, if a server among them is protected at Scaleway. It names all
// such servers at once.
func RefuseDeleting(what string, items []Item) error {
	var names []string
	var do advice.Advice
	for _, it := range items {
		lift := plan.Unprotect(it.Spec, it.CloudID)
		switch {
		case lift == nil:
			continue
		case len(names) == 0:
			do = advice.Sayf("if you mean it, lift the protection with `%s`", lift)
		default:
			do = advice.Sayf("%s and `%s`", do, lift)
		}
		names = append(names, it.Name)
	}

	switch len(names) {
	case 0:
		return nil
	case 1:
		return outcome.Refuse(what, "the server "+names[0]+" is protected at Scaleway", do)
	}
	return outcome.Refuse(what, "the servers "+strings.Join(names, ", ")+" are protected at Scaleway", do)
}

// RefuseStopping is RefuseDeleting for work that only stops servers, which protected Elastic Metal allows.
func RefuseStopping(what string, items []Item) error {
	return RefuseDeleting(what,
		slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return it.Kind != blueprint.KindServer }))
}

// Instances returns the Instances of some nodes.
func (inv *Inventory) Instances(nodes ...string) (servers []Item) {
	for _, node := range nodes {
		servers = append(servers, inv.partsOf(node, blueprint.KindServer)...)
	}
	return servers
}

// requireUnprotected is for an Instance that was protected after the command had checked it.
func requireUnprotected(verb string, s *instance.Server) error {
	server := Item{Name: s.Name, CloudID: s.ID, Spec: refs{}.serverSpec(s)}
	return RefuseDeleting("cannot "+verb+" the server "+s.Name, []Item{server})
}

// protectedInstances says what the protection costs, because Scaleway's console offers it against deletion.
func protectedInstances(p *Premises, _ *blueprint.Graph) (found []problem.Problem) {
	for _, s := range p.servers {
		if lift := plan.Unprotect(refs{}.serverSpec(s), s.ID); lift != nil && p.cloud.marked(s.Tags) {
			found = append(found, finding(called("server", s.Name, s.ID, string(s.Zone)),
				"it is protected at Scaleway, which also blocks automatic repairs, a change of its type, and a "+
					"restore that has to stop it",
				advice.Sayf("if you need those: %s", lift)))
		}
	}
	return found
}
