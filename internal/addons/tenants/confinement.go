package tenants

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Confinement is what the add-on tenants puts around one tenant, for a command that fills its namespace before up does.
// It gives nobody a right.
type Confinement struct {
	rollout   Rollout
	namespace *kube.Object
	policies  []*kube.Object // of the whole cluster, which only up applies
	limits    []*kube.Object
	quotas    []*kube.Object
}

// ConfinementOf returns nil if the file does not list the namespace as a tenant.
func (r Rollout) ConfinementOf(namespace string) (*Confinement, error) {
	e := r.Estate
	if e.Tenants == nil || !slices.Contains(e.Tenants.Names(), namespace) {
		return nil, nil
	}
	all, err := tenant.Objects(e, netip.AddrPort{})
	if err != nil {
		return nil, err
	}
	c := &Confinement{rollout: r}
	network := tenant.NetworkPolicyNames(e, namespace)
	for _, o := range all {
		switch kind := o.GetKind(); {
		case kind == "Namespace" && o.GetName() == namespace:
			c.namespace = o
		case strings.HasPrefix(kind, podPolicy.Kind),
			kind == "CiliumClusterwideNetworkPolicy" && slices.Contains(network, o.GetName()):
			c.policies = append(c.policies, o)
		case kind == "LimitRange" && o.GetNamespace() == namespace:
			c.limits = append(c.limits, o)
		case kind == "ResourceQuota" && o.GetNamespace() == namespace:
			c.quotas = append(c.quotas, o)
		}
	}
	return c, nil
}

// Labels are those by which the policies find the namespace.
func (c *Confinement) Labels() map[string]string { return c.namespace.GetLabels() }

// Check refuses a cluster in which the labels would not confine the tenant.
func (c *Confinement) Check(ctx context.Context) error {
	for _, o := range c.policies {
		have, err := c.rollout.API.Find(ctx, o)
		if err != nil {
			return outcome.CannotTell("could not read the policies for tenants", "", "run the command again").Because(err)
		}
		if have == nil {
			return outcome.Refuse("the tenant "+c.namespace.GetName()+" would not be confined, so nothing was changed",
				"the cluster lacks "+object.RefOf(o).String(), advice.Sayf("run `%s`, and then this command again", advice.Up()))
		}
	}
	return nil
}

// Enforce creates the default limits and the quota that the labelled namespace lacks, and waits until they and the
// policy for pods are in force.
func (c *Confinement) Enforce(ctx context.Context) error {
	if err := c.rollout.awaitAdmissionIn(ctx, c.namespace.GetName()); err != nil {
		return err
	}
	if err := c.rollout.CreateMissing(ctx, slices.Concat(c.limits, c.quotas)); err != nil {
		return err
	}
	return c.rollout.awaitQuotas(ctx, c.quotas)
}
