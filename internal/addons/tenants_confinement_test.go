//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
)

// confinesWithoutUp takes the steps of a restore of a tenant's namespace.
func (c quotaCluster) confinesWithoutUp() {
	const later = "/api/v1/namespaces/later/"
	ctx := c.t.Context()
	if must(ConfinementOf(c.t.Context(), c.estate, c.api, storedNamespace("plain", nil)))(c.t) != nil {
		c.t.Error("a namespace that is no tenant is confined")
	}
	c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces, estate.Tenant{Name: "later"})
	confinement := must(ConfinementOf(c.t.Context(), c.estate, c.api, storedNamespace("later", nil)))(c.t)
	c.says(fmt.Sprint(confinement.Labels()), "bastide/tenant:later", "enforce:baseline")
	c.says(fmt.Sprint(confinement.Check(ctx)), "would not be confined", "bastide-tenant.later")
	c.upTenants()
	succeed(c.t, confinement.Check(ctx))

	succeed(c.t, c.api.Delete(ctx, later+"resourcequotas/"+tenant.OwnName))
	succeed(c.t, c.api.Delete(ctx, later+"limitranges/"+tenant.OwnName))
	succeed(c.t, confinement.Enforce(ctx))
	if _, admitted := c.send("", http.MethodPost, later+"persistentvolumeclaims"+dry, claimOf("name: x", "21Gi", "")); admitted {
		c.t.Error("the quota is not in force")
	}
	c.says(c.upTenants(), "!later")
}
