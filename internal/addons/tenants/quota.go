package tenants

import (
	"context"
	"errors"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// awaitQuotas waits until the quotas of tenants are in force. Admission reads only a quota's status, which a
// controller writes later.
func (r Rollout) awaitQuotas(ctx context.Context, quotas []*kube.Object) error {
	return object.Each(ctx, quotas, func(ctx context.Context, o *kube.Object) error {
		return r.Insist(ctx, o, "is not in force", forAnswer, func(ctx context.Context) error {
			return CompleteQuota(ctx, r.API, kube.ResourceQuotas.In(o.GetNamespace()).Named(o.GetName()))
		})
	})
}

// CompleteQuota sets the usage to 0 for each kind of a quota that the quota controller has not counted. The
// controller notices a new kind only after five minutes. Until then Kubernetes would refuse every object of that
// kind, including the edge's routes. It returns an error while the quota is not in force.
func CompleteQuota(ctx context.Context, api *kube.Client, uri string) error {
	var have core.ResourceQuota
	if err := api.Get(ctx, uri, &have); err != nil {
		return err
	}
	if !equality.Semantic.DeepEqual(have.Spec.Hard, have.Status.Hard) {
		return errors.New("kube-controller-manager has not counted what the namespace uses")
	}
	var change struct {
		Metadata metav1.ObjectMeta        `json:"metadata"`
		Status   core.ResourceQuotaStatus `json:"status"`
	}
	change.Metadata.ResourceVersion = have.ResourceVersion
	change.Status.Used = core.ResourceList{}
	for name := range have.Status.Hard {
		if _, counted := have.Status.Used[name]; !counted {
			change.Status.Used[name] = apiresource.Quantity{}
		}
	}
	if len(change.Status.Used) == 0 {
		return nil
	}
	if err := api.PatchAs(ctx, tenant.CustomerManager, uri+"/status", change); err != nil {
		return fmt.Errorf("its status was not written: %s", kube.Why(err)) // also a conflict is worth another try
	}
	return nil
}

// FindWithoutQuota finds the namespaces that have the label of tenants, but neither an entry in the file nor a quota
// and limits. The caller sets the cause of each problem.
func FindWithoutQuota(ctx context.Context, api *kube.Client, e *estate.Estate) (out []problem.Problem, _ error) {
	if e.Tenants == nil || !e.Tenants.AnyQuota() { // validate warns of a file without one
		return nil, nil
	}
	namespaces, err := listNamespaces(ctx, api)
	if err != nil {
		return nil, err
	}
	if e.Tenants.Quota == nil {
		return findUnlimited(ctx, api, e, namespaces)
	}

	found, err := ReadCustomers(ctx, api, e, namespaces)
	for _, name := range found.Incomplete {
		out = append(out, problem.Problem{What: "Namespace " + name, Advice: completeAdvice(name),
			Why: "it has the label " + estate.TenantLabel + ", but lacks its quota or limits, so it gets no new pods"})
	}
	return out, err
}

// findUnlimited is for a file in which only listed tenants have a quota.
func findUnlimited(
	ctx context.Context, api *kube.Client, e *estate.Estate, namespaces []core.Namespace,
) (out []problem.Problem, _ error) {
	quotas, err := api.List[core.ResourceQuota](ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range namespaces {
		hasQuota := slices.ContainsFunc(quotas, func(q core.ResourceQuota) bool { return q.Namespace == n.Name })
		if !hasQuota && !slices.Contains(e.Tenants.Names(), n.Name) {
			out = append(out, problem.Problem{What: "Namespace " + n.Name,
				Why:    "it has the label " + estate.TenantLabel + " and no quota, because the file has none for all tenants",
				Advice: advice.Sayf("set tenants.quota, and run `%s`", advice.Up())})
		}
	}
	return out, nil
}

// manageNamespace is the command that lets up take over namespaces that others have labelled.
func manageNamespace(names ...string) advice.Command {
	return advice.Kubectl("annotate", "--overwrite", "namespace").With(names...).With(object.Managed + "=yes")
}
