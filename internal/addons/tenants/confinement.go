package tenants

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Confinement is what the add-on tenants puts around one tenant, for a command that fills its namespace before up does.
// It gives nobody a right.
type Confinement struct {
	rollout  Rollout
	name     string
	labels   map[string]string // nil for a customer, which has its own
	policies []*kube.Object    // of the whole cluster, which only up applies
	limits   []*kube.Object    // of a listed tenant
	quotas   []*kube.Object    // likewise
}

// ConfinementOf returns nil if the namespace is no tenant. It gets the Namespace of the backup.
func (r Rollout) ConfinementOf(ctx context.Context, stored *kube.Object) (*Confinement, error) {
	e := r.Estate
	namespace := stored.GetName()
	if e.Tenants == nil {
		return nil, nil
	}
	if !slices.Contains(e.Tenants.Names(), namespace) {
		if is, err := r.isCustomer(ctx, stored); !is {
			return nil, err
		}
	}
	all, err := tenant.Objects(e, netip.AddrPort{})
	if err != nil {
		return nil, err
	}
	c := &Confinement{rollout: r, name: namespace}
	network := tenant.NetworkPolicyNames(e, namespace)
	for _, o := range all {
		switch kind := o.GetKind(); {
		case r.ComesLast(o), o.GetName() == tenant.SharedQuotaPolicy: // Enforce sets the quota without them
		case kind == "Namespace" && o.GetName() == namespace:
			c.labels = o.GetLabels()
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

// isCustomer goes by the label. It is false until an up has given the file's quota to such tenants.
func (r Rollout) isCustomer(ctx context.Context, stored *kube.Object) (bool, error) {
	namespace := stored.GetName()
	_, wasTenant := stored.GetLabels()[estate.TenantLabel]
	live, err := r.API.Find(ctx, object.NewRef("v1", "Namespace", "", namespace).Object())
	isTenant := wasTenant
	if live != nil {
		_, isTenant = live.GetLabels()[estate.TenantLabel]
	}
	gated := false
	if err == nil && isTenant && r.Estate.Tenants.Quota != nil {
		gated, err = hasGate(ctx, r.API)
	}

	switch {
	case err != nil:
		return false, outcome.CannotTell("could not read the namespace "+namespace, "", "run the command again").Because(err)
	case !wasTenant && isTenant && live.GetUID() != stored.GetUID():
		return false, outcome.Refuse("a tenant now has the name "+namespace+", so nothing was changed",
			"its members would get the Secrets and volumes of an ordinary namespace",
			"delete that tenant first; or, if it should get them, list it in tenants.namespaces")
	case wasTenant && !isTenant:
		return false, outcome.Refuse("the tenant "+namespace+" would not be confined, so nothing was changed",
			"the cluster has an ordinary namespace of that name",
			advice.Sayf("if it is the same one, run `%s` first",
				advice.Kubectl("label", "namespace", namespace, estate.TenantLabel+"="+namespace)))
	}
	return gated, nil
}

// Labels are those that the namespace needs, so that the policies find it.
func (c *Confinement) Labels() map[string]string { return c.labels }

// Check refuses a cluster in which the labels would not confine the tenant.
func (c *Confinement) Check(ctx context.Context) error {
	for _, o := range c.policies {
		have, err := c.rollout.API.Find(ctx, o)
		if err != nil {
			return outcome.CannotTell("could not read the policies for tenants", "", "run the command again").Because(err)
		}
		if have == nil {
			return outcome.Refuse("the tenant "+c.name+" would not be confined, so nothing was changed",
				"the cluster lacks "+object.RefOf(o).String(), advice.Sayf("run `%s`, and then this command again", advice.Up()))
		}
	}
	return nil
}

// Enforce creates the default limits and the quota that the labelled namespace lacks, and waits until they and the
// policy for pods are in force.
func (c *Confinement) Enforce(ctx context.Context) error {
	if err := c.rollout.awaitAdmissionIn(ctx, c.name); err != nil {
		return err
	}
	if c.labels == nil {
		quota := quotasOf(c.name)
		err := c.rollout.ApplyWithRetries(ctx, quota[0], "was not created", func(ctx context.Context) error {
			return createLimits(ctx, c.rollout.API, c.rollout.Estate, c.name)
		})
		if err != nil {
			return err
		}
		return c.rollout.awaitQuotas(ctx, quota)
	}
	if err := c.rollout.CreateMissing(ctx, slices.Concat(c.limits, c.quotas)); err != nil {
		return err
	}
	return c.rollout.awaitQuotas(ctx, c.quotas)
}
