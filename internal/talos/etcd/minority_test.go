package etcd

import (
	"testing"

	"bastide/internal/talos/reach"
)

// A survivor that restarted never answers. A command that is patient with nodes does not wait for it.
func TestNobodyWaitsForMembersThatAreTooFew(t *testing.T) {
	t.Parallel()
	silent := Node{Service: reach.Service{State: "Running"}.String(), Stale: true}
	booting := Node{Service: reach.Service{State: "Waiting"}.String()}
	gone := Node{}
	empty := Node{Service: reach.Service{State: "Preparing"}.String(), Empty: true}
	c := &Client{Reach: &reach.Client{}} // gives them no time at all
	for name, test := range map[string]struct {
		nodes []Node
		waits bool
	}{
		"one of three":         {[]Node{silent, gone, empty}, false},
		"two of five":          {[]Node{silent, silent, gone, gone, empty}, false},
		"two of three":         {[]Node{silent, silent, gone}, true},
		"a second one is near": {[]Node{silent, booting, gone}, true},
		"the only one":         {[]Node{silent}, true},
	} {
		if waits := c.StillStarts()(Health{Nodes: test.nodes}); waits != test.waits {
			t.Errorf("%s: waits is %t", name, waits)
		}
	}
}

func TestNobodyWaitsForAnEtcdThatHasFailed(t *testing.T) {
	for phase, want := range map[Phase]bool{Booting: true, Decided: true, Failed: false} {
		if got := (Health{Nodes: []Node{{Service: "told", Phase: phase}}}).Starts(); got != want {
			t.Errorf("phase %d: starts is %t", phase, got)
		}
	}
}
