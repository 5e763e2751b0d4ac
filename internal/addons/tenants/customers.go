package tenants

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// Customers is what the cluster has of the tenants that the file does not list.
type Customers struct {
	Incomplete []string // they lack the quota or the limits
	Behind     []string // they have other values than the file
	gated      bool     // admission refuses the workloads of incomplete ones
}

// ReadCustomers takes the same few requests for any number of customers. It gets the labelled namespaces.
func ReadCustomers(
	ctx context.Context, api *kube.Client, e *estate.Estate, namespaces []core.Namespace,
) (c Customers, _ error) {
	if e.Tenants == nil || e.Tenants.Quota == nil {
		return c, nil
	}
	namespaces = slices.DeleteFunc(slices.Clone(namespaces), func(n core.Namespace) bool {
		return n.DeletionTimestamp != nil || slices.Contains(e.Tenants.Names(), n.Name)
	})
	if len(namespaces) == 0 {
		return c, nil
	}

	quota, limits := tenant.SharedLimits(e, "")
	var quotaFits, limitsFit map[string]bool
	var group errgroup.Group
	group.Go(func() (err error) {
		quotaFits, err = compareSpecs(ctx, api, kube.ResourceQuotas, quota.Spec)
		return err
	})
	group.Go(func() (err error) {
		limitsFit, err = compareSpecs(ctx, api, kube.LimitRanges, limits.Spec)
		return err
	})
	group.Go(func() (err error) {
		c.gated, err = hasGate(ctx, api)
		return err
	})
	if err := group.Wait(); err != nil {
		return c, err
	}

	for _, n := range namespaces {
		sameQuota, hasQuota := quotaFits[n.Name]
		sameLimits, hasLimits := limitsFit[n.Name]
		if !hasQuota || !hasLimits {
			c.Incomplete = append(c.Incomplete, n.Name)
		} else if !sameQuota || !sameLimits {
			c.Behind = append(c.Behind, n.Name)
		}
	}
	return c, nil
}

// limiting is a ResourceQuota or a LimitRange.
type limiting[Spec any] struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              Spec `json:"spec"`
}

// compareSpecs says for each namespace with such an object whether it can stay. One that bastide wrote for a single
// tenant can, so that a tenant gets no more when it leaves the file.
func compareSpecs[Spec any](
	ctx context.Context, api *kube.Client, r kube.Resource, want Spec,
) (map[string]bool, error) {
	all, err := api.ListAs[limiting[Spec]](ctx, r, kube.WithFields("metadata.name="+tenant.OwnName))
	fits := map[string]bool{}
	for _, o := range all {
		fits[o.Namespace] = o.Annotations[object.Managed] != "" || equality.Semantic.DeepEqual(o.Spec, want)
	}
	return fits, err
}

func hasGate(ctx context.Context, api *kube.Client) (bool, error) {
	err := api.Get(ctx, kube.ValidatingAdmissionPolicyBindings.Named(tenant.QuotaGate), nil)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// RefuseIncomplete refuses to install the gate while it would stop namespaces that were labelled by hand.
func (c Customers) RefuseIncomplete(e *estate.Estate) error {
	if c.gated || len(c.Incomplete) == 0 {
		return nil
	}
	name := c.Incomplete[0]
	do := advice.Sayf("list %s in tenants.namespaces, and run `%s`", name, manageNamespace(name))
	if !estate.ReservedForFile(e, name) {
		do = advice.Sayf("%s; or, if it needs more than tenants.quota, %s", completeAdvice(name), do)
	}
	return outcome.Refuse("these tenants could start no more pods: "+words.FirstFew(c.Incomplete, 5),
		"from now on, a namespace with the label "+estate.TenantLabel+" needs a quota and limits", do)
}

func completeAdvice(name string) advice.Advice {
	apply := advice.Kubectl("apply", "--selector", tenant.LimitsLabel.String(), "--filename", "-")
	return advice.Sayf("run `%s | %s`", advice.Bastide("render", "tenant", advice.Env, name), apply)
}

func (r Rollout) readCustomers(ctx context.Context) (found Customers, namespaces []core.Namespace, err error) {
	err = r.Insist(ctx, sharedRole.Object(), "was not compared with the tenants", forAnswer,
		func(ctx context.Context) (err error) {
			if namespaces, err = Namespaces(ctx, r.API, r.Estate); err == nil {
				found, err = ReadCustomers(ctx, r.API, r.Estate, namespaces)
			}
			return err
		})
	return found, namespaces, err
}

// limitCustomers puts the file's quota into force before the rights change. The limits of kinds that have left the
// file stay until AdmitCustomers.
func (r Rollout) limitCustomers(ctx context.Context) error {
	if r.AddOn != estate.TenantsName {
		return nil
	}
	found, _, err := r.readCustomers(ctx)
	if err != nil {
		return err
	}
	if err := r.changeEach(ctx, found.Behind, mergeQuota); err != nil {
		return err
	}
	inForce := func(ctx context.Context, api *kube.Client, _ *estate.Estate, name string) error {
		return CompleteQuota(ctx, api, kube.ResourceQuotas.In(name).Named(tenant.OwnName))
	}
	return r.changeEach(ctx, found.Behind, inForce)
}

// changeEach skips the customers that are deleted meanwhile.
func (r Rollout) changeEach(
	ctx context.Context, names []string, change func(context.Context, *kube.Client, *estate.Estate, string) error,
) error {
	return object.Each(ctx, quotasOf(names...), func(ctx context.Context, o *kube.Object) error {
		return r.Insist(ctx, o, "is not in force", forAnswer, func(ctx context.Context) error {
			if err := change(ctx, r.API, r.Estate, o.GetNamespace()); !apierrors.IsNotFound(err) {
				return err
			}
			return nil
		})
	})
}

var sharedRole = object.Ref{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRole", Name: tenant.SharedRole}

func quotasOf(namespaces ...string) (all []*kube.Object) {
	for _, name := range namespaces {
		all = append(all, object.NewRef("v1", "ResourceQuota", name, tenant.OwnName).Object())
	}
	return all
}

func mergeQuota(ctx context.Context, api *kube.Client, e *estate.Estate, namespace string) error {
	quota, _ := tenant.SharedLimits(e, namespace)
	return api.PatchAs(ctx, tenant.CustomerManager, kube.ResourceQuotas.In(namespace).Named(tenant.OwnName),
		map[string]core.ResourceQuotaSpec{"spec": quota.Spec})
}

func replaceLimits(ctx context.Context, api *kube.Client, e *estate.Estate, namespace string) error {
	quota, limits := tenant.SharedLimits(e, namespace)
	err := api.ReplaceSpec(ctx, tenant.CustomerManager, kube.LimitRanges.In(namespace).Named(tenant.OwnName), limits.Spec)
	if err != nil {
		return err
	}
	uri := kube.ResourceQuotas.In(namespace).Named(tenant.OwnName)
	return api.ReplaceSpec(ctx, tenant.CustomerManager, uri, quota.Spec)
}

// createLimits creates the quota and the limits that a customer lacks.
func createLimits(ctx context.Context, api *kube.Client, e *estate.Estate, namespace string) error {
	quota, limits := tenant.SharedLimits(e, namespace)
	const manager = "?fieldManager=" + tenant.CustomerManager
	return errors.Join(slices.DeleteFunc([]error{
		api.Post(ctx, kube.LimitRanges.In(namespace).Path()+manager, limits),
		api.Post(ctx, kube.ResourceQuotas.In(namespace).Path()+manager, quota),
	}, apierrors.IsAlreadyExists)...)
}
