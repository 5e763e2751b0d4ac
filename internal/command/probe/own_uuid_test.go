package probe_test

import (
	"testing"

	"bastide/internal/command/probe"
)

func TestInstanceWithItsOwnUUIDIsConfigured(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	a.call("POST", "/sim/faults", `instance: {uuid: own}`)

	r := a.probe(options(probe.Instance, probe.Private))

	answers(t, r, probe.Holds, []string{"public-config", "private-config", "health-checks"}, "")
}
