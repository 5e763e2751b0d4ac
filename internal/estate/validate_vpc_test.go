package estate

import (
	"strings"
	"testing"
)

// withFirstBootFirewall returns the full file, changed so that it can name a VPC.
func withFirstBootFirewall(t *testing.T) []byte {
	return mutate(t, mutate(t, fullText(t), "talos.snapshot", "(removed)"), "talos.firstBootFirewall", "true")
}

func TestAnExistingVPCRulesOutOtherSettings(t *testing.T) {
	joins := mutate(t, withFirstBootFirewall(t), "network.vpc", "33333333-3333-4333-8333-333333333333")
	for _, c := range []struct{ at, value, says string }{
		{"network.mode", "public", "network.vpc: has no use"},
		{"pools[0]", "{name: system, count: 2, type: EM-A116X-SSD}", "does not work with Elastic Metal"},
		{"talos.firstBootFirewall", "false", "needs talos.firstBootFirewall"},
		{"admin.openToTheWorld", "true", "does not work with admin.openToTheWorld"},
	} {
		_, err := Parse("x", mutate(t, joins, c.at, c.value))
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %s gives %v, want %q", c.at, c.value, err, c.says)
		}
	}

	admits := mutate(t, mutate(t, joins, "admin.talosApi", "onDemand"), "admin.admitCaller", "true")
	if _, err := Parse("x", admits); err != nil {
		t.Errorf("with admin.admitCaller: %v", err)
	}
}
