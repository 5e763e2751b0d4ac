package policies

import (
	"context"
	"fmt"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/poll"
)

// quotaDelay is how long the controller manager may take to put a new quota into force.
const quotaDelay = time.Minute

// Equip gives a scratch namespace the quota and limits without which it gets no pods. They are not the file's, which
// may have no room for the pods of verify.
func (c *Checker) Equip(ctx context.Context, namespace string) error {
	if c.estate.Tenants.Quota == nil {
		return nil
	}
	_, limits := tenant.SharedLimits(c.estate, namespace)
	limits.ObjectMeta = scratchMeta()
	limits.Spec.Limits = limits.Spec.Limits[:1] // without the most for a pod
	if err := c.createScratch(ctx, kube.LimitRanges.In(namespace), limits); err != nil {
		return fmt.Errorf("the limits of %s were not created: %s", namespace, kube.Why(err))
	}
	if err := c.createScratch(ctx, kube.ResourceQuotas.In(namespace), scratchQuota()); err != nil {
		return fmt.Errorf("the quota of %s was not created: %s", namespace, kube.Why(err))
	}

	harmless := target{c.estate, namespace}.job(func(*core.PodSpec) {})
	for end := time.Now().Add(quotaDelay); ; {
		_, err := c.api.Try(ctx, harmless, nil)
		if err == nil || (!namesPolicy(kube.Why(err), tenant.QuotaGate) && !namesPolicy(kube.Why(err), tenant.LimitsGate)) {
			return nil // the checks report any other refusal
		}
		if time.Now().After(end) || poll.Sleep(ctx, 100*time.Millisecond) != nil {
			return fmt.Errorf("the quota of %s is not in force: %s", namespace, kube.Why(err))
		}
	}
}

// scratchMeta has the annotation that keeps a plan from giving these objects the file's values.
func scratchMeta() meta.ObjectMeta {
	return meta.ObjectMeta{Name: tenant.OwnName, Annotations: map[string]string{object.Managed: "yes"}}
}

func (c *Checker) createScratch[T core.ResourceQuota | core.LimitRange](
	ctx context.Context, r kube.Resource, o T,
) error {
	if err := c.api.Post(ctx, r.Path()+"?fieldManager="+tenant.CustomerManager, o); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

// QuotaMutation is how reports call the policy that fills in the quotas of customers.
const QuotaMutation = "the mutation " + tenant.SharedQuotaPolicy

// tryQuotaMutation changes nothing in the quota of a scratch namespace, which then has to get the file's values.
func (c *Checker) tryQuotaMutation(ctx context.Context, namespace string) (evidence string, _ error) {
	var stored core.ResourceQuota
	err := c.api.TryPatch(ctx, kube.ResourceQuotas.In(namespace).Named(tenant.OwnName), struct{}{}, &stored)
	if wanted, _ := tenant.SharedLimits(c.estate, namespace); err == nil &&
		!equality.Semantic.DeepEqual(wanted.Spec, stored.Spec) {
		return "does not fill in the file's quota", nil
	}
	return "", err
}
