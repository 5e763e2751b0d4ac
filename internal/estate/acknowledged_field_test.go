package estate

import "testing"

func TestOnlyFieldsCanBeAcknowledged(t *testing.T) {
	for path, want := range map[string]bool{
		"controlPlane.count":                true,
		"pools":                             true,
		"pools[1].type":                     true,
		"admin.cidrs[0]":                    true,
		"addons.cilium":                     true,
		"services.postgres.backup.disabled": true,
		"maintenance.alerts.heartbeat":      true,
		"people[0].sshKey":                  true,
		"controlplane.cout":                 false,
		"controlPlane.count.more":           false,
		"":                                  false,
	} {
		if isField(path) != want {
			t.Errorf("%q: want %v", path, want)
		}
	}
}
