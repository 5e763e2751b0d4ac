package addons

import (
	"context"
	"regexp"
	"slices"

	admission "k8s.io/api/admissionregistration/v1"

	"bastide/internal/addons/applied"
	"bastide/internal/kube"
)

// A guard is an object with which bastide restricts access. An added field can switch it off, as matchResources does
// in a binding, and an apply keeps such a field. So bastide owns the whole content of a guard, and leaves no part of it
// to a controller.
var (
	guardName  = regexp.MustCompile(`^bastide($|[-:])`)
	guardKinds = []string{
		"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding",
		"MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding",
		"CiliumClusterwideNetworkPolicy", "ResourceQuota", "Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding",
	}
)

// isGuard says whether an object of the file is a guard. Kubernetes fills in an aggregated role, so that is none.
func isGuard(o *kube.Object) bool {
	return slices.Contains(guardKinds, o.GetKind()) && guardName.MatchString(o.GetName()) &&
		o.Object["aggregationRule"] == nil
}

// guardDiffers says whether o is a guard, and have may have other content than o.
func guardDiffers(o, have *kube.Object) bool { return isGuard(o) && !applied.Exactly(have, o) }

// applyWhole applies an object. If it is a guard, it then removes what others have added.
func applyWhole(ctx context.Context, api *kube.Client, o *kube.Object, how kube.Applying) (*kube.Object, error) {
	merged, err := applyDroppingNulls(ctx, api, o, how)
	if err != nil || !guardDiffers(o, merged) {
		return merged, err
	}
	whole, err := api.ReplaceContent(ctx, merged, o, how.Try)
	if err == nil && how.Try { // the second dry run knows nothing of the first
		whole.Object["metadata"] = merged.Object["metadata"]
	}
	return whole, err
}

// judgeGuardAsReader predicts what applyWhole would change. If only bastide has written the guard, an unknown field may
// be the default of a later Kubernetes or Cilium, so the guard counts as not compared.
func judgeGuardAsReader(ctx context.Context, api *kube.Client, s seen, o, have *kube.Object) (seen, error) {
	if guardDiffers(o, have) && applied.ByOthers(have) {
		s.changes = compare(have, applied.Replaced(applied.Foresee(have, o), o))
		return s, nil
	}
	s = withPredictedChanges(s, have, o)
	if o.GroupVersionKind().Group == admission.GroupName { // no webhook or policy sees these kinds
		return s, nil
	}
	return s.unlessRewritten(ctx, api, o)
}
