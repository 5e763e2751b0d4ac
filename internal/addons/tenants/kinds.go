package tenants

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

var customKindsPolicy = object.Ref{APIVersion: podPolicy.APIVersion, Kind: podPolicy.Kind,
	Name: tenant.CustomKindsPolicy}

// customKind is the part of a CustomResourceDefinition that says where its objects are.
type customKind struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Scope string `json:"scope"`
		Names struct {
			Singular string `json:"singular"`
		} `json:"names"`
		Versions []struct {
			Name   string `json:"name"`
			Served bool   `json:"served"`
		} `json:"versions"`
	} `json:"spec"`
}

// countByNamespace counts the objects of the kind that a tenant may have written, and all of them.
func (k customKind) countByNamespace(ctx context.Context, api *kube.Client) (own, all map[string]int, _ error) {
	plural, group, _ := strings.Cut(k.Metadata.Name, ".")
	for _, version := range k.Spec.Versions {
		if !version.Served {
			continue
		}
		resource := kube.NewResource(group+"/"+version.Name, plural)
		objects, err := api.ListAs[metav1.PartialObjectMetadata](ctx, resource)
		own, all = map[string]int{}, map[string]int{}
		for _, o := range objects {
			all[o.Namespace]++
			if mayBeTenants(&o) {
				own[o.Namespace]++
			}
		}
		return own, all, err
	}
	return nil, nil, nil
}

// mayBeTenants says whether a tenant may have written an object. One that a custom kind controls counts, because the
// operator of that kind may run in the tenant's namespace.
func mayBeTenants(o metav1.Object) bool {
	owner := metav1.GetControllerOf(o)
	return o.GetAnnotations()[object.Managed] == "" && (owner == nil || strings.Contains(owner.APIVersion, "."))
}

// kindWarnings names what tenants have in use, or in the file, and do not get. It takes a request for each
// custom kind, so it looks at the cluster only while up is about to set or change the tenants' kinds.
func (c Change) kindWarnings(ctx context.Context, api *kube.Client, e *estate.Estate) []string {
	i := slices.IndexFunc(c.Objects, func(o Compared) bool { return object.RefOf(o.Object) == customKindsPolicy })
	if i < 0 {
		return nil
	}
	warnings := settledKindWarnings(e)
	if !c.Objects[i].Changes {
		return warnings
	}
	add := func(found []string, err error) {
		warnings = append(warnings, found...)
		if err != nil {
			warnings = append(warnings, "could not find out whether tenants lose rights that they use: "+kube.Why(err))
		}
	}
	namespaces, err := List(ctx, api)
	if err != nil || len(namespaces) == 0 {
		add(nil, err)
		return warnings
	}
	add(findLostKinds(ctx, api, e, namespaces))
	if !c.Objects[i].Exists {
		add(findAggregatedBindings(ctx, api, namespaces))
	}
	return warnings
}

// kindsInQuotas returns the entries of quota.kinds of all tenants, sorted.
func kindsInQuotas(e *estate.Estate) []string {
	named := map[string]int{}
	for _, name := range append(e.Tenants.Names(), "") {
		if q := e.Tenants.Of(name).Quota; q != nil {
			maps.Copy(named, q.Kinds)
		}
	}
	return slices.Sorted(maps.Keys(named))
}

// settledKindWarnings names the entries of quota.kinds that give no right.
func settledKindWarnings(e *estate.Estate) (warnings []string) {
	for _, kind := range kindsInQuotas(e) {
		if !tenant.CanAdd(e, kind) {
			warnings = append(warnings, "quota.kinds cannot add "+kind+
				", because all tenants have that kind or none may; remove the entry, or move it to quota.objects")
		}
	}
	return warnings
}

// findAggregatedBindings warns of the tenants' bindings to the roles of Kubernetes that charts extend.
func findAggregatedBindings(ctx context.Context, api *kube.Client, namespaces []string) (warnings []string, _ error) {
	all, err := api.List[rbacv1.RoleBinding](ctx)
	found := map[string][]string{}
	for _, b := range all {
		aggregated := slices.Contains([]string{"view", "edit", "admin"}, b.RoleRef.Name)
		if aggregated && b.RoleRef.Kind == "ClusterRole" && b.Annotations[object.Managed] == "" {
			found[b.Namespace] = append(found[b.Namespace], b.Name+" to "+b.RoleRef.Name)
		}
	}
	for _, name := range namespaces {
		if len(found[name]) > 0 {
			warnings = append(warnings, fmt.Sprintf("the tenant %s has RoleBindings to roles that charts extend: %s; "+
				"they stay, but once such a role has a right that the tenant lacks, the tenant cannot change "+
				"them or create them again; ask the tenant to bind a Role of its own",
				name, strings.Join(found[name], ", ")))
		}
	}
	return warnings, err
}

// findLostKinds has one warning for each tenant that uses custom kinds which the file does not give it.
func findLostKinds(
	ctx context.Context, api *kube.Client, e *estate.Estate, namespaces []string,
) (warnings []string, _ error) {
	kinds, err := api.ListAs[customKind](ctx, kube.CustomResourceDefinitions)
	if err != nil {
		return nil, err
	}
	var unread []string
	lost := map[string][]kindInUse{}
	for _, k := range kinds {
		kind := k.Metadata.Name
		if k.Spec.Scope != "Namespaced" || !tenant.CanAdd(e, kind) {
			continue
		}
		own, all, err := k.countByNamespace(ctx, api)
		if err != nil {
			unread = append(unread, kind)
		}
		for _, name := range namespaces {
			if own[name] > 0 && !slices.Contains(tenant.AddedKinds(e, name), kind) {
				lost[name] = append(lost[name], kindInUse{kind, all[name]})
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		warnings = append(warnings, lostKindsWarning(e.Tenants, name, lost[name]))
	}
	if len(unread) > 0 {
		return warnings, fmt.Errorf("this run cannot list %s", strings.Join(unread, ", "))
	}
	return warnings, nil
}

// kindInUse is a custom kind, and the number of its objects in a tenant's namespace.
type kindInUse struct {
	kind  string
	count int
}

// limit is the number to offer for the kind: that of the quota if it has room, or else one with room to grow.
func (k kindInUse) limit(q *estate.Quota) int {
	const least = 5
	if q != nil && q.Objects[k.kind] > k.count {
		return q.Objects[k.kind]
	}
	return max(2*k.count, least)
}

// lostKindsWarning offers one line that keeps the lost kinds, and those that the tenant's entry already names.
func lostKindsWarning(t *estate.Tenants, name string, lost []kindInUse) string {
	entry := slices.Index(t.Names(), name)
	ownQuota := entry >= 0 && t.Namespaces[entry].Quota != nil
	limits := map[string]int{}
	if ownQuota {
		maps.Copy(limits, t.Namespaces[entry].Quota.Kinds)
	}
	quota := t.Of(name).Quota
	var names, pairs []string
	for _, k := range lost {
		names = append(names, k.kind)
		limits[k.kind] = k.limit(quota)
	}
	for _, kind := range slices.Sorted(maps.Keys(limits)) {
		pairs = append(pairs, fmt.Sprintf("%s: %d", kind, limits[kind]))
	}
	line := "kinds: {" + strings.Join(pairs, ", ") + "}"
	text := fmt.Sprintf("the tenant %s has %s in use, which the file does not give it; the objects stay, but neither "+
		"its people nor its pods can change them; if they need to, ", name, strings.Join(names, ", "))
	switch {
	case ownQuota:
		return text + "set `" + line + "` in the quota of its entry in tenants.namespaces"
	case entry >= 0:
		text += "write `quota: {" + line + "}` in its entry of tenants.namespaces"
	default:
		text += fmt.Sprintf("add `{name: %s, quota: {%s}}` to tenants.namespaces, and run `%s`",
			name, line, manageNamespace(name))
	}
	if quota == nil {
		text += "; the tenant then also has a quota for CPU, memory and storage"
	}
	return text
}
