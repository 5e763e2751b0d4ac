package estate

import (
	"fmt"
	"strings"
)

// wideAdmin is the prefix length below which a range has more than one office's addresses.
const wideAdmin = 24

// openWarning is for estates that strangers may talk to.
func (e *Estate) openWarning(warn func(path, what, why, hint string)) {
	const path = "admin.openToTheWorld"
	a := e.Admin
	if !a.OpenToTheWorld {
		return
	}
	admins := a.WorldRanges()
	users := widestRanges(a.KubernetesCIDRs)
	if len(admins)+len(users) == 0 {
		warn(about(path, "unused"), "is true", "no range in admin.cidrs needs it", "remove it")
	}
	if len(admins) > 0 {
		risk := " can try to log in"
		if e.Public() || e.HasMetal() {
			risk = " could configure a new node, so up creates none"
		}
		warn(about(path, admins...), "is true", "strangers from "+strings.Join(admins, " and ")+risk,
			"list only the addresses that you use in admin.cidrs, and remove it")
	}
	if len(users) > 0 {
		warn(about(kubernetesRanges, users...), "admits strangers from "+strings.Join(users, " and "),
			"each of them can try to log in", "list only the addresses that you use")
	}
}

// WorldRanges returns the ranges of admin.cidrs that admit strangers.
func (a Admin) WorldRanges() []string { return widestRanges(a.CIDRs) }

// widestRanges are those that need admin.openToTheWorld.
func widestRanges(ranges []Prefix) (wide []string) {
	for _, r := range ranges {
		if r.IsValid() && r.Bits() < widestAdmin {
			wide = append(wide, r.String())
		}
	}
	return wide
}

// rangeWarnings warns of each range that is wider than an office's, except those of openWarning.
func rangeWarnings(path string, ranges []Prefix, warn func(path, what, why, hint string)) {
	for i, r := range ranges {
		if r.IsValid() && r.Bits() < wideAdmin && r.Bits() >= widestAdmin {
			warn(about(indexed(path, i), r.String()), fmt.Sprintf("%s admits %d addresses", r, 1<<(32-r.Bits())),
				"each of them can try to log in", "list only the addresses that you use")
		}
	}
}

// configuresFirst is why only admins should reach Talos's port. A node without a configuration asks for no credentials.
const configuresFirst = "anyone who configures one first can be sent the cluster's keys"

// peopleWarnings warns of people who are no admins, but have a way to all Secrets or to a new node.
func (e *Estate) peopleWarnings(warn func(path, what, why, hint string)) {
	var withoutTalos []string
	for i, p := range e.People {
		if p.Admin() {
			continue
		}
		path := indexed("people", i)
		if p.SSHKey != "" && !e.Public() {
			warn(about(path+".sshKey", p.Name), "lets "+p.Name+" reach nodes that have no configuration yet",
				configuresFirst,
				"remove the line unless you trust "+p.Name+" like an admin; with "+publicAPIPath+", kubectl works without it")
		}
		if !p.ReadsTalos() {
			withoutTalos = append(withoutTalos, p.Name)
			continue
		}
		warn(about(path+".talos", p.Name), "lets "+p.Name+" reach all Secrets",
			"Talos shows its readers the token with which nodes join, and a node can get every Secret, "+
				"also the cluster's keys for Scaleway",
			"remove the line unless you trust "+p.Name+" like an admin; kubectl, plan and status work without it")
	}
	if e.Public() && len(withoutTalos) > 0 && len(e.Admin.KubernetesCIDRs) == 0 {
		warn(about(kubernetesRanges, withoutTalos...), "is missing for "+strings.Join(withoutTalos, ", "),
			"an address in admin.cidrs also reaches new nodes, and "+configuresFirst,
			"move the addresses of people who are no admins from admin.cidrs to "+kubernetesRanges)
	}
}

// adminAccessWarnings warns of admins of a private estate who have no key for the bastion. It cannot tell whose the
// keys in admin.sshKeys are, so it is silent if there are enough of those.
func (e *Estate) adminAccessWarnings(warn func(path, what, why, hint string)) {
	var keyless []int
	for i, p := range e.People {
		if p.Admin() && p.SSHKey == "" {
			keyless = append(keyless, i)
		}
	}

	unnamedAdmins := min(len(e.Secrets.Recipients), 1) // further recipients can be spare keys
	if e.Public() || len(keyless)+unnamedAdmins <= len(e.Admin.SSHKeys) {
		return
	}
	for _, i := range keyless {
		name := e.People[i].Name
		warn(about(indexed("people", i)+".sshKey", name+"/missing"), "is missing",
			"an admin needs the bastion for plan, up and restore",
			"add the public SSH key of "+name+", and their address to admin.cidrs")
	}
}
