package addons

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	security "k8s.io/pod-security-admission/api"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// keepTenants copies the labels of tenants' namespaces from the cluster to the same Namespaces in other add-ons.
// All add-ons apply as one field manager, so a route's or a chart's Namespace would otherwise lose these labels
// when its tenant leaves the file.
func keepTenants(all []addOn, namespaces []core.Namespace) []addOn {
	all = slices.Clone(all)
	for _, n := range namespaces {
		a, i := namespaceIn(all, n.Name)
		if a == nil || a.name == estate.TenantsName {
			continue
		}
		labels := map[string]string{estate.TenantLabel: n.Labels[estate.TenantLabel]}
		if level, has := n.Labels[security.EnforceLevelLabel]; has {
			labels[security.EnforceLevelLabel] = level
		}
		maps.Copy(labels, a.objects[i].GetLabels())
		a.objects = slices.Clone(a.objects) // runs share what a chart has rendered
		a.objects[i] = a.objects[i].DeepCopy()
		a.objects[i].SetLabels(labels)
	}
	return all
}

// inCluster adapts the add-ons to the cluster: it corrects the scopes of their objects, and keeps the labels of
// tenants' namespaces.
func (l *Layer) inCluster(
	ctx context.Context, api *kube.Client, all []addOn, known inventories, namespaces []core.Namespace,
) []addOn {
	all = l.withClusterScopes(ctx, api, all, known)
	return keepTenants(withoutNamespacesOfLeftOut(all, known), namespaces)
}

// dropEarlyMutation takes bastide's mutating policies out of the add-ons while the cluster lacks their kind. That
// happens because upgrade applies add-ons before it upgrades Kubernetes. Until its next plan, admission then refuses
// what they would correct.
func (l *Layer) dropEarlyMutation(ctx context.Context, api *kube.Client, all []addOn) {
	mutates := func(o *kube.Object) bool {
		own := slices.Contains([]string{tenant.PodPolicy, tenant.SharedQuotaPolicy, edgeingress.ClassPolicy}, o.GetName())
		return own && strings.HasPrefix(o.GetKind(), "MutatingAdmissionPolicy")
	}
	for i, a := range all {
		j := slices.IndexFunc(a.objects, mutates)
		if j < 0 {
			continue
		}
		var none *kube.NoKindError
		if _, err := api.URI(ctx, a.objects[j]); errors.As(err, &none) {
			all[i].objects = slices.DeleteFunc(slices.Clone(a.objects), mutates)
			l.secondPlan.Store(true)
		}
	}
}

// isTenantLimit says whether an object is the quota or the default limits of a tenant, whose values only the file sets.
func isTenantLimit(r object.Ref) bool {
	return r.Name == tenant.OwnName && (r.Kind == "ResourceQuota" || r.Kind == "LimitRange")
}

// isOfCustomer says whether an object is one that the file replaces when it lists a customer.
func isOfCustomer(have *kube.Object) bool {
	return isTenantLimit(object.RefOf(have)) || tenant.IsCustomerBinding(have)
}

// outlivesTenant says whether an object is the quota or the default limits of a tenant that has left the file. Its
// namespace stays, and its pods keep running, so they must not get more than they had.
func outlivesTenant(all []addOn, r object.Ref) bool {
	if !isTenantLimit(r) {
		return false
	}
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.TenantsName })
	if i < 0 {
		return false
	}
	listed, _ := namespaceIn(all[i:i+1], r.Namespace)
	return listed == nil
}

func (r *rollout) forTenants() tenants.Rollout {
	return tenants.Rollout{Applier: r, API: r.api, Estate: r.Estate, AddOn: r.name, Objects: r.objects}
}

// ConfinementOf returns nil if the namespace is no tenant. It gets the Namespace of the backup.
func ConfinementOf(
	ctx context.Context, e *estate.Estate, api *kube.Client, stored *kube.Object,
) (*tenants.Confinement, error) {
	r := rollout{Layer: &Layer{Estate: e, Step: func(_, _ string) {}}, api: api, addOn: addOn{name: estate.TenantsName}}
	return r.forTenants().ConfinementOf(ctx, stored)
}
