package tenants

import (
	"context"
	"errors"
	"slices"
	"strings"

	authorization "k8s.io/api/authorization/v1"
	core "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// A provisioner never has its role without its policy, wherever a run stops. So the role is revoked first of all, and
// granted last. A name is reserved before anything is given to it.

var provisionerBinding = object.Ref{APIVersion: sharedRole.APIVersion, Kind: "ClusterRoleBinding",
	Name: tenant.ProvisionerRole}

// ComesLast says whether an object of the add-on is left to AdmitCustomers.
func (r Rollout) ComesLast(o *kube.Object) bool {
	last := []string{tenant.QuotaGate, tenant.LimitsGate, tenant.ProvisionerPolicy, tenant.ProvisionerRole}
	return r.AddOn == estate.TenantsName && slices.Contains(last, o.GetName())
}

// boundProvisioners returns those who have the role now.
func boundProvisioners(ctx context.Context, api *kube.Client) ([]rbacv1.Subject, error) {
	var binding rbacv1.ClusterRoleBinding
	err := api.Get(ctx, kube.ClusterRoleBindings.Named(tenant.ProvisionerRole), &binding)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return binding.Subjects, err
}

// LimitProvisioners comes before every other change. It gets the labelled namespaces, and reads them again once no
// provisioner can take a name of the file.
func (r Rollout) LimitProvisioners(ctx context.Context, namespaces []core.Namespace) error {
	if r.AddOn != estate.TenantsName {
		return r.refuseTakenNames(ctx, namespaces)
	}
	staying, err := r.revokeProvisioners(ctx)
	if err != nil {
		return err
	}
	if len(staying) > 0 {
		policy := slices.DeleteFunc(slices.Clone(r.Objects), func(o *kube.Object) bool {
			return o.GetName() != tenant.ProvisionerPolicy
		})
		if err := object.Each(ctx, policy, r.putRight); err != nil {
			return err
		}
		if err := r.awaitProvisionerPolicy(ctx); err != nil {
			return err
		}
		if _, namespaces, err = r.readCustomers(ctx); err != nil {
			return err
		}
	}
	return r.refuseTakenNames(ctx, namespaces)
}

// revokeProvisioners takes the role from those who have left the file, while the policy still limits them.
func (r Rollout) revokeProvisioners(ctx context.Context) (staying []rbacv1.Subject, err error) {
	var left []rbacv1.Subject
	binding := provisionerBinding.Object()
	err = r.ApplyWithRetries(ctx, binding, "was not changed", func(ctx context.Context) error {
		bound, err := boundProvisioners(ctx, r.API)
		staying = []rbacv1.Subject{}
		for _, account := range bound {
			if slices.Contains(tenant.Provisioners(r.Estate), account) {
				staying = append(staying, account)
			} else {
				left = append(left, account)
			}
		}
		if err != nil || len(staying) == len(bound) {
			return err
		}
		return r.API.Patch(ctx, kube.ClusterRoleBindings.Named(tenant.ProvisionerRole),
			map[string][]rbacv1.Subject{"subjects": staying})
	})
	if err != nil || len(left) == 0 {
		return staying, err
	}
	return staying, awaitOnAllServers(ctx, r, binding, func(ctx context.Context) (bool, error) {
		return r.hasLostRole(ctx, left[0]) // one change has removed them all
	})
}

// hasLostRole goes by the reason of the authorizer, because another binding may give the same right.
func (r Rollout) hasLostRole(ctx context.Context, account rbacv1.Subject) (bool, error) {
	review := authorization.SubjectAccessReview{Spec: authorization.SubjectAccessReviewSpec{
		User:               tenant.Username(account),
		ResourceAttributes: &authorization.ResourceAttributes{Verb: "create", Resource: "namespaces"},
	}}
	err := r.API.Create(ctx, kube.NewResource("authorization.k8s.io/v1", "subjectaccessreviews").Path(), false,
		review, &review)
	return !strings.Contains(review.Status.Reason, `"`+tenant.ProvisionerRole+`"`), err
}

// AdmitCustomers brings the customers to the file's quota, closes the gate, and then lets provisioners create more.
// While the gate would stop tenants of an earlier release, it leaves these objects to an up, which says what to do.
func (r Rollout) AdmitCustomers(ctx context.Context, last []*kube.Object) error {
	if len(last) == 0 {
		return nil
	}
	found, namespaces, err := r.readCustomers(ctx)
	if err != nil {
		return err
	}
	if err := r.changeEach(ctx, found.Behind, replaceLimits); err != nil {
		return err
	}
	if gated, err := hasGate(ctx, r.API); err != nil ||
		(!gated && errors.Join(found.RefuseIncomplete(r.Estate), RefuseTakenNames(r.Estate, namespaces, nil)) != nil) {
		return err
	}

	for _, o := range last {
		if object.RefOf(o) == provisionerBinding {
			if err := r.awaitProvisionerPolicy(ctx); err != nil {
				return err
			}
		}
		if err := r.putRight(ctx, o); err != nil {
			return err
		}
	}
	return nil
}

func (r Rollout) awaitProvisionerPolicy(ctx context.Context) error {
	policy := podPolicy
	policy.Name = tenant.ProvisionerPolicy
	return AwaitProbe(ctx, r, r.API, policy.Object(), tenant.ProvisionerProbe(r.Estate))
}
