package policies

import (
	"context"
	"errors"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

const (
	absent  = "does not exist"
	differs = "differs from the file"
)

// Network looks for the policies of Cilium that confine a tenant. Only pods can show that Cilium enforces them.
func (c *Checker) Network(ctx context.Context, namespace string) Report {
	var report Report
	for _, name := range tenant.NetworkPolicyNames(c.estate, namespace) {
		var stored struct {
			Status struct{ Conditions []meta.Condition }
		}
		err := c.api.Get(ctx, kube.NewResource("cilium.io/v2", "ciliumclusterwidenetworkpolicies").Named(name), &stored)
		evidence := ""
		if apierrors.IsNotFound(err) {
			evidence = absent
		} else if apimeta.IsStatusConditionFalse(stored.Status.Conditions, "Valid") {
			evidence = "is not valid for Cilium"
		}
		report.add("CiliumClusterwideNetworkPolicy "+name, evidence, err)
	}
	return report
}

// Quota compares a tenant's ResourceQuota and LimitRange with the file. The report is empty if the file gives it
// neither.
func (c *Checker) Quota(ctx context.Context, namespace string) Report {
	var report Report
	for _, o := range c.objects("ResourceQuota", namespace) {
		evidence, err := c.compareQuota(ctx, o)
		report.add("ResourceQuota "+o.GetName(), evidence, err)
	}
	for _, o := range c.objects("LimitRange", namespace) {
		evidence, err := c.compareLimits(ctx, o)
		report.add("LimitRange "+o.GetName(), evidence, err)
	}
	return report
}

func (c *Checker) compareQuota(ctx context.Context, o *kube.Object) (evidence string, _ error) {
	wanted, stored, err := wantedAndStored[core.ResourceQuota](ctx, c.api, o, "resourcequotas")
	switch {
	case apierrors.IsNotFound(err):
		return absent, nil
	case err != nil:
		return "", err
	case !equality.Semantic.DeepEqual(wanted.Spec, stored.Spec):
		return differs, nil
	case !equality.Semantic.DeepEqual(wanted.Spec.Hard, stored.Status.Hard): // admission reads the status
		return "", errors.New("the controller manager has not put it into force yet")
	}
	return "", nil
}

func (c *Checker) compareLimits(ctx context.Context, o *kube.Object) (evidence string, _ error) {
	wanted, stored, err := wantedAndStored[core.LimitRange](ctx, c.api, o, "limitranges")
	switch {
	case apierrors.IsNotFound(err):
		return absent, nil
	case err != nil:
		return "", err
	case !equality.Semantic.DeepEqual(wanted.Spec, stored.Spec):
		return differs, nil
	}
	return "", nil
}

// wantedAndStored gives an object of the file and that of the cluster, in their type.
func wantedAndStored[T any](
	ctx context.Context, api *kube.Client, o *kube.Object, resource string,
) (wanted, stored T, err error) {
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &wanted)
	if err == nil {
		err = api.Get(ctx, kube.NewResource("v1", resource).In(o.GetNamespace()).Named(o.GetName()), &stored)
	}
	return wanted, stored, err
}
