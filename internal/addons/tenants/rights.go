package tenants

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// A tenant never has a right without its limit, wherever a run stops. So the add-on tenants applies its policies and
// quotas first, then the rights, and only then drops the limits of the kinds that have left the file.

// IsRight says whether an object of the add-on can let tenants do more than before.
func (r Rollout) IsRight(o *kube.Object) bool {
	return r.AddOn == estate.TenantsName &&
		(o.GetKind() == "ClusterRole" || o.GetKind() == "RoleBinding" || object.RefOf(o) == customKindsPolicy)
}

// IsQuota says whether an object of the add-on is a tenant's quota.
func (r Rollout) IsQuota(o *kube.Object) bool {
	return r.AddOn == estate.TenantsName && o.GetKind() == "ResourceQuota"
}

// LimitThenGrant applies the quotas and the rights of tenants.
func (r Rollout) LimitThenGrant(ctx context.Context, quotas, rights []*kube.Object) error {
	if err := object.Each(ctx, quotas, r.putInterimQuota); err != nil {
		return err
	}
	if err := r.awaitQuotas(ctx, quotas); err != nil {
		return err
	}
	if err := r.limitCustomers(ctx); err != nil {
		return err
	}
	return object.Each(ctx, rights, r.putRight)
}

// putRight applies a right. It tries again if a quota refuses it, because admission sees a raised quota a little later.
func (r Rollout) putRight(ctx context.Context, o *kube.Object) error {
	return r.ApplyWithRetries(ctx, o, "was not applied", func(ctx context.Context) error {
		err := r.PutOnce(ctx, o)
		if kube.Refused(err) && strings.Contains(kube.Why(err), "exceeded quota: "+tenant.OwnName) {
			return errors.New(kube.Why(err))
		}
		return err
	})
}

// putInterimQuota applies a quota for the time in which the rights change. It keeps the limits that the cluster has for
// other custom kinds, and has room for the binding of the tenant's members.
func (r Rollout) putInterimQuota(ctx context.Context, quota *kube.Object) error {
	return r.ApplyWithRetries(ctx, quota, "was not applied", func(ctx context.Context) error {
		have, err := r.API.Find(ctx, quota)
		if err != nil {
			return err
		}
		both := quota.DeepCopy()
		hard := hardLimits(quota)
		for key, limit := range hardLimits(have) {
			kind, counts := strings.CutPrefix(key, "count/")
			if counts && hard[key] == "" && tenant.CanAdd(r.Estate, kind) {
				hard[key] = limit
			}
		}
		if err := r.makeRoomForMembers(ctx, quota.GetNamespace(), hard); err != nil {
			return err
		}
		if err := unstructured.SetNestedStringMap(both.Object, hard, "spec", "hard"); err != nil {
			return err
		}
		return r.PutOnce(ctx, both)
	})
}

// bindingCount is the key of RoleBindings in a ResourceQuota.
const bindingCount = "count/rolebindings.rbac.authorization.k8s.io"

// makeRoomForMembers raises the limit for RoleBindings, if that of the members has to be created and would not fit.
func (r Rollout) makeRoomForMembers(ctx context.Context, namespace string, hard map[string]string) error {
	if !slices.ContainsFunc(r.Objects, func(o *kube.Object) bool {
		return o.GetNamespace() == namespace && o.GetName() == tenant.MembersName
	}) {
		return nil
	}
	have, err := r.API.ListAs[metav1.PartialObjectMetadata](ctx, kube.RoleBindings.In(namespace))
	ofMembers := func(b metav1.PartialObjectMetadata) bool { return b.Name == tenant.MembersName }
	if err != nil || slices.ContainsFunc(have, ofMembers) {
		return err
	}
	limit, err := apiresource.ParseQuantity(hard[bindingCount])
	if err == nil && limit.Value() <= int64(len(have)) {
		hard[bindingCount] = strconv.Itoa(len(have) + 1)
	}
	return err
}

// hardLimits returns a copy of the limits of a ResourceQuota, which may be nil.
func hardLimits(quota *kube.Object) map[string]string {
	if quota == nil {
		return nil
	}
	hard, _, _ := unstructured.NestedStringMap(quota.Object, "spec", "hard") // quantities are always texts
	return hard
}
