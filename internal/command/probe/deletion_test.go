package probe_test

import (
	"fmt"
	"testing"
	"time"

	"bastide/internal/command/probe"
	"bastide/internal/estate/iam"
)

func TestWhetherTheClusterMayDeleteServers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		denied, faults string
		want           probe.Answer
		blocks         bool
	}{
		"the denial of bastide iam": {"InstancesServerDelete", "", probe.Holds, false},
		"an older key":              {"", "", probe.Wrong, false},
		"an older key, and off":     {"", ", standby-detach", probe.Wrong, false},
		"too wide a denial":         {"InstancesFullAccess", "", probe.Wrong, true},
		"a key that may do nothing": {"AllProductsFullAccess", "", probe.Unknown, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newAccount(t)
			rules := a.rulesOf("staging-storage")[:1]
			if c.denied != "" {
				rules = append(rules, iam.Rule{Sets: []string{c.denied}, Deny: true})
			}
			a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, a.storagePolicy, asJSON(rules)))
			a.call("POST", "/sim/faults", "disprove: [public-boot"+c.faults+"]") // no Talos has to answer
			o := options(probe.Instance)
			o.Limits.Boot = time.Nanosecond
			if x := resultOf(a.probe(o), "server-deletion"); x.Answer != c.want || x.Blocks != c.blocks {
				t.Errorf("%+v", x)
			}
		})
	}
}
