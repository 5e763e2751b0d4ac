package namespace

import (
	"context"
	"maps"
	"slices"

	security "k8s.io/pod-security-admission/api"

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

// Namespace returns the Namespace as the etcd snapshot has it.
func (c *Content) Namespace() *kube.Object { return c.namespace }
