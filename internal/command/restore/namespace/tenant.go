package namespace

import (
	"context"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	security "k8s.io/pod-security-admission/api"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// Tenant confines a namespace as the current file says, however it was confined at the time of the etcd snapshot.
type Tenant interface {
	Labels() map[string]string
	// Check refuses a cluster that lacks the policies which these labels choose.
	Check(context.Context) error
	// Enforce returns when the policies, the default limits and the quota are in force. It can be repeated.
	Enforce(context.Context) error
}

// withoutTenantLimits leaves out the quota and the default limits that an earlier file gave to the tenant.
func (c *Content) withoutTenantLimits() *Content {
	rest := *c
	rest.objects = slices.DeleteFunc(slices.Clone(c.objects), func(o *kube.Object) bool {
		return o.GetName() == tenant.OwnName && (kindOf(o) == "ResourceQuota" || kindOf(o) == "LimitRange")
	})
	return &rest
}

// tenantLabels returns the labels that a restore sets on a tenant's namespace. A stricter Pod Security level is kept.
func (s *Survey) tenantLabels(namespace *kube.Object) map[string]string {
	if s.Tenant == nil {
		return nil
	}
	labels := maps.Clone(s.Tenant.Labels())
	if namespace.GetLabels()[security.EnforceLevelLabel] == string(security.LevelRestricted) {
		delete(labels, security.EnforceLevelLabel)
	}
	return labels
}

// WasTenant reports whether the namespace had the label of tenants in the etcd snapshot.
func (c *Content) WasTenant() bool {
	_, labelled := c.namespace.GetLabels()[estate.TenantLabel]
	return labelled
}

// isCustomerBinding reports whether an object names the members of a tenant that the file does not list.
func isCustomerBinding(o *kube.Object) bool {
	role, _, _ := unstructured.NestedString(o.Object, "roleRef", "name")
	return kindOf(o) == roleBinding && o.GetName() == tenant.MembersName && role == tenant.SharedRole
}
