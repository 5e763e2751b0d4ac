package e2e

import (
	"strconv"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/sim/dns"
	"bastide/internal/sim/visitors"
)

// served fails if a request of the region's visitors has failed, or they have not reached so many nodes.
func served(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: served NODES")
	}
	var t visitors.Tally
	page(ts, "/sim/visitors", &t)
	ts.Logf("%+v", t)
	if t.Failed > 0 || strconv.Itoa(len(t.Nodes)) != args[0] {
		ts.Fatalf("%d of %d requests failed, and %d nodes served", t.Failed, t.Requests, len(t.Nodes))
	}
}

// resolves checks how many addresses the region's name servers answer for a name.
func resolves(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: resolves NAME COUNT")
	}
	var a dns.Answer
	page(ts, "/sim/dns?name="+args[0], &a)
	if strconv.Itoa(len(a.Addresses())) != args[1] {
		ts.Fatalf("%s has the addresses %v, want %s", args[0], a.Addresses(), args[1])
	}
}
