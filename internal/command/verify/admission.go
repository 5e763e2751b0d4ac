package verify

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/command/verify/policies"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
)

// policyChecker is a policies.Checker.
type policyChecker interface {
	Equip(ctx context.Context, namespace string) error
	Prepare(ctx context.Context, namespace string) error
	Admission(ctx context.Context, namespace string) policies.Report
	Network(ctx context.Context, namespace string) policies.Report
	Quota(ctx context.Context, namespace string) policies.Report
}

// tryPolicies gives the results of a tenant that need no pod.
func (r *run) tryPolicies(ctx context.Context, s *checkedTenant) []result {
	out := one(r.admission(ctx, s))
	network := r.policies.Network(ctx, s.namespace)
	out = append(out, judgePolicies(s.title+"network policies", network,
		"Cilium's "+words.Plural(len(network.InForce), "policy", "policies")+" for it exist"))
	quota := r.policies.Quota(ctx, s.namespace)
	if len(quota.InForce)+len(quota.Off) > 0 || quota.Unknown != nil {
		out = append(out, judgePolicies(s.title+"quota", quota, "as in the file: "+strings.Join(quota.InForce, ", ")))
	}
	return out
}

func (r *run) admission(ctx context.Context, s *checkedTenant) result {
	name := s.title + "admission"
	if !slices.Contains(r.Estate.Tenants.Names(), s.namespace) {
		if err := r.policies.Prepare(ctx, s.namespace); err != nil {
			return notRun(name, err)
		}
	}
	found := r.policies.Admission(ctx, s.namespace)
	return judgePolicies(name, found,
		"closed: "+words.Plural(len(found.InForce), "policy", "policies")+" in force, each checked by itself")
}

// judgePolicies fails if a policy is off, and names each such policy.
func judgePolicies(name string, found policies.Report, success string) result {
	var off []string
	for _, o := range found.Off {
		off = append(off, o.Policy+" "+o.Evidence)
	}
	switch {
	case len(off) > 0:
		return fail(problem.VerifyTenants, name, "open: %s", strings.Join(off, "; ")).withAdvice(restorePolicies)
	case found.Unknown != nil:
		return fail(problem.VerifyNotRun, name, "%s", found.Unknown)
	}
	return pass(name, "%s", success)
}
