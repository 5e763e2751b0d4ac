package tenants

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// definedKinds has the singular of each custom kind, by the name of its definition.
type definedKinds map[string]string

func kindsAmong(objects []*kube.Object) definedKinds {
	kinds := definedKinds{}
	for _, o := range objects {
		if kind, is := object.Defines(o); is {
			kinds[o.GetName()] = strings.ToLower(kind.Kind)
		}
	}
	return kinds
}

// lacking returns the entries of quota.kinds that name none of the kinds. It leaves out those that quota.kinds cannot
// grant.
func (d definedKinds) lacking(e *estate.Estate) []string {
	if e.Tenants == nil {
		return nil
	}
	return slices.DeleteFunc(kindsInQuotas(e), func(kind string) bool {
		_, defined := d[kind]
		return defined || !tenant.CanAdd(e, kind)
	})
}

// meant returns the kinds that an entry names in the singular, with a version, or by their group alone.
func (d definedKinds) meant(entry string) (names []string) {
	first, rest, _ := strings.Cut(entry, ".")
	version, afterVersion, _ := strings.Cut(rest, ".")
	for name, singular := range d {
		plural, group, _ := strings.Cut(name, ".")
		versioned := strings.HasPrefix(version, "v") && afterVersion == group
		inGroup := rest == group || versioned
		if entry == group || (inGroup && (first == singular || first == plural)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (d definedKinds) warning(entry string) string {
	text := "quota.kinds has " + entry + ", which gives nothing, because no CustomResourceDefinition has that name; "
	if names := d.meant(entry); len(names) > 0 {
		return text + "write " + strings.Join(names, " or ")
	}
	return text + "write PLURAL.GROUP, or install the kind"
}

// MisspeltKindWarnings needs no cluster. It is silent about kinds that something else may have installed.
func MisspeltKindWarnings(e *estate.Estate, all []*kube.Object) (warnings []string) {
	kinds := kindsAmong(all)
	for _, entry := range kinds.lacking(e) {
		if len(kinds.meant(entry)) > 0 {
			warnings = append(warnings, kinds.warning(entry))
		}
	}
	return warnings
}

// UnknownKindWarnings names the entries of quota.kinds that neither an add-on nor the cluster defines.
func UnknownKindWarnings(
	ctx context.Context, api *kube.Client, e *estate.Estate, all []*kube.Object,
) (warnings []string) {
	kinds := kindsAmong(all)
	if len(kinds.lacking(e)) == 0 {
		return nil
	}
	installed, err := api.ListAs[customKind](ctx, kube.CustomResourceDefinitions)
	if err != nil {
		return []string{"could not find out whether the cluster has the kinds of quota.kinds: " + kube.Why(err)}
	}
	for _, k := range installed {
		kinds[k.Metadata.Name] = k.Spec.Names.Singular
	}
	for _, entry := range kinds.lacking(e) {
		warnings = append(warnings, kinds.warning(entry))
	}
	return warnings
}
