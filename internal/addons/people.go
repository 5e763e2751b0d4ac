package addons

import (
	"context"
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/kube"
)

// limitingPolicies are the admission policies that limit a right which their add-on grants. The last one of each add-on
// has a probe.
var limitingPolicies = map[string][]string{
	estate.PeopleName:   {rbac.LimitsPolicy, rbac.RestartPolicy},
	estate.MaintainName: {rbac.ReleasePolicy},
}

// limitRightsFirst applies those policies, and waits until they are in force. Only then may the add-on give operators
// or the maintenance pod the right to patch workloads and nodes.
func (r *rollout) limitRightsFirst(ctx context.Context) error {
	names := limitingPolicies[r.name]
	if len(names) == 0 {
		return nil
	}
	var policy []*kube.Object
	for _, name := range names {
		policy = slices.DeleteFunc(slices.Clone(r.objects), func(o *kube.Object) bool { return o.GetName() != name })
		if err := object.Each(ctx, policy, r.put); err != nil || len(policy) == 0 {
			return err
		}
	}
	return tenants.AwaitProbe(ctx, r, r.api, policy[0], names[len(names)-1])
}

// lostViewNote says how readers and operators get back what they lose, if their bindings to view are among old.
func lostViewNote(e *estate.Estate, old []object.Ref) []string {
	isView := func(r object.Ref) bool { return r.Kind == "ClusterRoleBinding" && rbac.IsViewBinding(e, r.Name) }
	if !slices.ContainsFunc(old, isView) {
		return nil
	}
	return []string{"readers and operators lose Kubernetes's role view, and the kinds that your charts add to it; " +
		"to keep such a kind, give the ClusterRole that reads it the label " + rbac.AddToReaders + "=true"}
}
