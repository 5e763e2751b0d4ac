package talos

import (
	"cmp"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// SettingsInUse returns what some node of the observed control plane has. It makes no call.
func SettingsInUse(c *Cluster, receiver *estate.AuditWebhook) (some config.InUse) {
	for _, s := range c.observed.sights {
		if s.node.Role != estate.RoleControlPlane || s.contact.State != reach.Ours || len(s.texts.Active) == 0 {
			continue
		}
		if uses, err := config.SettingsInUse(s.texts.Active, receiver); err == nil {
			some.OIDC = cmp.Or(some.OIDC, uses.OIDC)
			some.AuditWebhook = some.AuditWebhook || uses.AuditWebhook
		}
	}
	return some
}
