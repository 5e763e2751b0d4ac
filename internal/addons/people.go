package addons

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/kube"
)

// refusalsInARow is how often the probe of a policy must be refused, with a second between the attempts. Each API
// server loads new policies once a second, and the probe reaches only one of them.
const refusalsInARow = 3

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
	last := names[len(names)-1]
	probe := object.Ref{APIVersion: "v1", Kind: "ConfigMap", Namespace: "kube-system", Name: last}.Object()
	refusals := 0
	return r.Insist(ctx, policy[0], "is not in force", forAnswer, func(ctx context.Context) error {
		_, err := r.api.Apply(ctx, probe, kube.Applying{Try: true})
		switch {
		case err == nil:
			refusals = 0
		case strings.Contains(kube.Why(err), "ValidatingAdmissionPolicy '"+last+"'"):
			refusals++
		default:
			return err
		}
		if refusals < refusalsInARow {
			return errors.New("the API servers are loading it")
		}
		return nil
	})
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
