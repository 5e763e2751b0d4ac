package probe_test

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/command/probe"
)

// The client takes the listed address, so to the probe the list seems to admit everybody.
func TestAnAccessListThatRefusesNobodyBlocks(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	a := newAccount(t)
	a.rewrite("kubernetes: {", "kubernetes: {publicApi: {cidrs: [203.0.113.20]}, ")
	o := options(probe.Private)
	o.Limits.Health = 10 * time.Second
	o.Limits.Pause = time.Second // the old list refuses the client's new address until the load balancer has the new one
	o.Note = func(_, text string) {
		if address, is := strings.CutPrefix(text, "limiting the load balancer's access list to "); is {
			a.call("PUT", "/sim/client?at=balancers", address)
		}
	}
	if x := resultOf(a.probe(o), "access-list"); !x.Blocks || !strings.Contains(x.Seen, "not on its list") {
		t.Errorf("%+v", x)
	}
}
