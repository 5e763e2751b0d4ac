package restore

import (
	"strings"
	"testing"
)

func TestABareRestoreOfAWorkingClusterOffersSmallerOnes(t *testing.T) {
	working, broken := []string{"running", "running", "running"}, []string{"restarted", "gone", "gone"}
	for _, c := range []struct {
		kinds  []string
		flags  string
		offers int
	}{{working, "", 1}, {working, " --snapshot 0", 0}, {broken, "", 0}} {
		m := &model{world: newWorld(c.kinds, 0, 3)}
		if err := m.run("bastide restore ENV" + c.flags); err != nil || m.result.Snapshot == "" {
			t.Fatalf("%v%s: nothing was restored: %v", c.kinds, c.flags, err)
		}
		if got := strings.Count(strings.Join(m.said, "\n"), "`bastide restore ENV --namespace NAME`"); got != c.offers {
			t.Errorf("%v%s: %d offers in %q", c.kinds, c.flags, got, m.said)
		}
	}
}
