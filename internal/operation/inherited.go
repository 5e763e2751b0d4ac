package operation

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// handsOut reports whether an action would give the estate an inherited thing. What the estate has stays, and is
// repaired.
func (v *Survey) handsOut(a plan.Action, thing estate.Inherited) bool {
	e, step := v.Estate, a.Step
	creates := func(kind blueprint.Kind, name string) bool {
		return a.Op == plan.Create && step.Kind == kind && step.Name == name
	}
	applies := func(addOn string) bool { return step.Kind == blueprint.KindAddOn && step.Name == addOn }
	registers := func(keys []string) bool {
		key, isKey := step.Spec.(blueprint.SSHKey)
		return isKey && slices.Contains(keys, key.PublicKey) && !v.Team.UsesSSHKey(key.PublicKey)
	}

	if applies(estate.MaintainName) && a.Op == plan.Update { // it keeps its file; a new pod's lacks these things
		return true
	}

	switch thing.Field {
	case "people.[]":
		isAdmin := slices.ContainsFunc(e.People, func(p estate.Person) bool { return p.Name == thing.Name && p.Admin() })
		return (step.Kind == blueprint.KindRecipients && isAdmin) ||
			creates(blueprint.KindCredentials, thing.Name) || registers(e.SSHKeyOf(thing.Name))
	case "secrets.recipients":
		return step.Kind == blueprint.KindRecipients
	case "admin.sshKeys":
		return registers(e.Admin.PublicKeys)
	case "services.buckets.[]":
		return creates(blueprint.KindBucket, thing.Name)
	case "services.registry.name":
		return creates(blueprint.KindRegistry, thing.Name)
	case "services.secrets.[]":
		return creates(blueprint.KindSecret, thing.Name)
	case "dns.api", "dns.edge":
		return creates(blueprint.KindDNSRecord, blueprint.RecordName(thing.Name, e.DNS.Zone))
	case "edge.hosts.[]": // without its record, the host's certificate would never be ready
		return creates(blueprint.KindDNSRecord, strings.ToLower(thing.Name)) || applies(estate.EdgeCertificatesName)
	case "tenants.namespaces.[]": // another add-on would create its namespace, and wait for the quota in vain
		if step.Kind == blueprint.KindAddOn && !applies(estate.TenantsName) {
			return v.AddOns != nil && v.AddOns.Wanted.UsesNamespace(step.Name, thing.Name)
		}
		fallthrough
	case "tenants.namespaces.[].people", "tenants.namespaces.[].groups", "tenants.provisioners":
		return applies(estate.TenantsName) && a.Op == plan.Update // a new one confines what other add-ons bring
	case "addons.manifests.[].kustomization":
		return applies(thing.Name)
	case "gitops.path":
		return applies(estate.ArgoCDName)
	case "secrets.values.*.secretManager":
		return step.Kind == blueprint.KindAddOn && v.UsesSecret(step.Name, thing.Name)
	}
	return false // the survey has cleared it, or it only says where the estate is
}
