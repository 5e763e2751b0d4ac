package blueprint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
)

// AddOn is a set of Kubernetes objects that the cluster runs.
type AddOn struct {
	Objects int // that are there, if the file has them
	Differ  int // of these: that are not as the file says
	Old     int // that left the file, and are still there
	Hooks   int // that are due
}

// The attributes of an add-on.
const (
	ObjectsAttribute    = "objects"
	OldObjectsAttribute = "objects to delete"
	HooksAttribute      = "hooks to run"
)

// Kind is the kind of step that applies an add-on.
func (AddOn) Kind() Kind { return KindAddOn }

// Attributes count objects: the layer that reads them says how each differs.
func (a AddOn) Attributes() []Attribute {
	objects := strconv.Itoa(a.Objects)
	if a.Differ > 0 {
		objects += fmt.Sprintf(", %d to change", a.Differ)
	}
	return []Attribute{inPlace(ObjectsAttribute, objects), routine(OldObjectsAttribute, strconv.Itoa(a.Old)),
		routine(HooksAttribute, strconv.Itoa(a.Hooks))}
}

// profiles adds the profiles that nodes need to become ready, or the others.
func (b *builder) profiles(first bool, needs string) (steps []string) {
	for _, p := range b.e.Profiles() {
		if p.First != first {
			continue
		}
		all := []string{needs}
		if p.Needs != "" {
			all = append(all, ID(KindAddOn, p.Needs))
		}
		switch p.Name {
		case estate.HostFirewallName: // the other firewalls are tried first, and undone if they shut the user out
			all = slices.Concat(all, b.api, b.machines)
		case estate.TenantsName: // its policies name the database's address
			if b.e.Tenants.AnyAllows(estate.ToDatabase) {
				all = append(all, ID(KindPostgres, PostgresName(b.e.Name)))
			}
		case estate.EdgeName, estate.EdgeCertificatesName:
			all = slices.Concat(all, b.edgeNeeds(p.Name))
		case estate.LoginsName: // the survey adds the users
			if b.e.Tenants != nil {
				all = append(all, ID(KindAddOn, estate.TenantsName))
			}
		case estate.BackupName: // Talos allows it in the nodes' configuration
			all = slices.Concat(all, b.machines)
		case estate.MaintainName: // likewise; it does not wait for the user's add-ons, so that their mistakes stop no backup
			all = slices.Concat(all, b.machines)
			if b.e.PushesPodImage() {
				all = append(all, PodRegistryStep(b.e))
			}
		}
		steps = append(steps, b.g.add(Step{Kind: KindAddOn, Name: p.Name, Needs: all, Spec: AddOn{}}))
	}
	return steps
}

func (b *builder) addOns(nodes string) {
	all := append(b.profiles(false, nodes), nodes)
	var names []string
	for _, m := range b.e.Addons.Manifests {
		names = append(names, m.Name)
	}
	for _, c := range b.e.Addons.Charts {
		names = append(names, c.Name)
	}
	needs := []string{nodes}
	if b.e.Tenants != nil { // an add-on may bring a tenant's pods
		needs = append(needs, ID(KindAddOn, estate.TenantsName))
	}
	if len(b.e.Logins()) > 0 { // a new database can take longer than an add-on waits for its pods
		needs = append(needs, ID(KindAddOn, estate.LoginsName))
	}
	for _, name := range names {
		all = append(all, b.g.add(Step{Kind: KindAddOn, Name: name, Needs: slices.Clone(needs), Spec: AddOn{}}))
	}
	if b.e.GitOps != nil { // what it finds in git may need the other add-ons
		b.g.add(Step{Kind: KindAddOn, Name: estate.ArgoCDName, Needs: all, Spec: AddOn{}})
	}
}

// IsMaintainPod says whether a step is the built-in add-on maintain, which changes with each line of the file. A user's
// add-on can have that name, but it waits for no machine.
func IsMaintainPod(s Step) bool {
	return s.Kind == KindAddOn && s.Name == estate.MaintainName &&
		slices.ContainsFunc(s.Needs, func(id string) bool { return strings.HasPrefix(id, ID(KindMachine, "")) })
}
