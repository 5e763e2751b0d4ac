package addons

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/kube"
)

// refusalsInARow is how often the probe of a policy must be refused, with a second between the attempts. Each API
// server loads new policies once a second, and the probe reaches only one of them.
const refusalsInARow = 3

// limitOperatorsFirst applies the policies that limit operators, and waits until they are in force. Only then may the
// add-on people give them the right to patch workloads and nodes.
func (r *rollout) limitOperatorsFirst(ctx context.Context) error {
	if r.name != estate.PeopleName {
		return nil
	}
	var policy []*kube.Object
	for _, name := range []string{rbac.LimitsPolicy, rbac.RestartPolicy} { // the probe shows that the last one is loaded
		policy = slices.DeleteFunc(slices.Clone(r.objects), func(o *kube.Object) bool { return o.GetName() != name })
		if err := each(ctx, policy, r.put); err != nil || len(policy) == 0 {
			return err
		}
	}
	probe := ref{APIVersion: "v1", Kind: "ConfigMap", Namespace: "kube-system", Name: rbac.RestartPolicy}.object()
	refusals := 0
	return r.insist(ctx, policy[0], "is not in force", forAnswer, func(ctx context.Context) error {
		_, err := r.api.Apply(ctx, probe, kube.Applying{Try: true})
		switch {
		case err == nil:
			refusals = 0
		case strings.Contains(kube.Why(err), "ValidatingAdmissionPolicy '"+rbac.RestartPolicy+"'"):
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
