package scaleway_test

import (
	"fmt"
	"testing"

	"bastide/internal/estate"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// A placement group takes 20 Instances, so a pool has as many as it needs. Its
// nodes stay in theirs when others come and go.
func TestLargePools(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	groups := func(nodes int) map[string]string {
		w.estate.Pools = []estate.Pool{{Name: "system", Count: nodes, Type: "PLAY2-MICRO", Disk: estate.Disk{Size: 20e9, IOPS: 5000}}}
		w.mustUp()
		out := map[string]string{}
		for _, s := range must(instance.NewAPI(w.console()).ListServers(&instance.ListServersRequest{}))(t).Servers {
			out[s.Name] = s.PlacementGroup.Name
		}
		return out
	}
	small, large := groups(19), groups(21)
	w.wantConverged()
	for name, group := range small {
		if large[name] != group {
			t.Errorf("%s went from %s to %s", name, group, large[name])
		}
	}
	for n, want := range map[int]string{1: "staging-system", 20: "staging-system", 21: "staging-system_2"} {
		if got := large[fmt.Sprintf("staging-system-%d", n)]; got != want {
			t.Errorf("node %d is in %s, want %s", n, got, want)
		}
	}
}
