package estate

import (
	"net/netip"
	"strings"
)

// The values of admin.talosApi.
const (
	TalosAPIAlways   = "always"
	TalosAPIOnDemand = "onDemand"
)

var talosAPIs = []string{TalosAPIAlways, TalosAPIOnDemand}

// Nobody is the only range of a shut bastion. The internet does not route it. Scaleway does not say what an empty
// list means, and a bastion that is switched off and on again allows everybody.
var Nobody = netip.MustParsePrefix(PlaceholderAdmin)

// ShutsDoor reports whether the estate has a bastion that admits nobody between commands.
func (e *Estate) ShutsDoor() bool { return !e.Public() && e.Admin.TalosAPI == TalosAPIOnDemand }

// shutDoorWarnings states what a shut door costs, and who loses access.
func (e *Estate) shutDoorWarnings(warn func(path, what, why, hint string)) {
	if !e.ShutsDoor() {
		return
	}

	const path = "admin.talosApi"
	warn(about(path, "door/shut"), "shuts the bastion between commands",
		"even plan and status need an API key that can change the gateway, "+
			"and nobody can open the door while the gateway's API is down",
		"write always if you have to reach the nodes during such an outage")

	var names []string
	for _, p := range e.Members() {
		if p.SSHKey != "" {
			names = append(names, p.Name)
		}
	}

	const why = "only an admin with a Scaleway API key can open the bastion"
	who := strings.Join(names, ", ")
	switch {
	case len(names) == 0:
	case e.Kubernetes.PublicAPI == nil:
		warn(about(path, names...), "locks out "+who, why,
			"list their addresses in kubernetes.publicApi.cidrs, or write always")
	default:
		warn(about(path, names...), "leaves only the public endpoint to "+who, why,
			"check that their addresses are in kubernetes.publicApi.cidrs, and remove their sshKey")
	}
}
