package restore

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/store/restores"
)

func TestAJobThatWouldRunStandsNextToThePrompt(t *testing.T) {
	m := &model{world: newWorld([]string{"running"}, 0, 3)}

	must(t, m.run(restorePoint+" --hold-add-ons=false"))

	lines := strings.Split(m.asked[0], "\n")
	wantWords(t, strings.Join(lines[len(lines)-2:], " "), "shop differs", "which runs the Job migrate", "--hold-add-ons")
	if len(m.holds) > 0 {
		t.Errorf("with --hold-add-ons=false, the restore holds %v", m.holds)
	}
}

func TestAContinuedRestoreHoldsWithoutItsFlag(t *testing.T) {
	t.Parallel()
	for _, command := range []string{restorePoint, "bastide restore ENV --snapshot 0"} {
		continued := 0
		for _, w := range killsOf(t, command+" --hold-add-ons") {
			m := &model{world: w}

			must(t, m.run("bastide restore ENV"))

			if m.result.Continued || !w.record().Cluster.Exists() { // etcd has the holds, or nothing had begun
				continue
			}
			continued++
			if len(m.result.Held) != 1 {
				t.Errorf("%s holds nothing after %+v", command, w)
			}
		}

		if continued == 0 {
			t.Errorf("no kill of %s came before the start of etcd", command)
		}
	}
}

func TestTheFileHoldsAddOnsOnlyWhenGoingBack(t *testing.T) {
	file := &estate.Estate{Backup: &estate.Backup{HoldAddOns: true}}
	for name, c := range map[string]struct {
		restore
		want bool
	}{
		"going back":             {restore{goal: goBack}, true},
		"switched off":           {restore{goal: goBack, Options: Options{HoldAddOns: new(false)}}, false},
		"begun without":          {restore{goal: goBack, record: record{earlier: restores.ForCluster("t")}}, false},
		"a rebuild":              {restore{goal: goBack, scope: scope{moved: true}}, false},
		"a rescue":               {restore{goal: rescue}, false},
		"a rescue with the flag": {restore{goal: rescue, Options: Options{HoldAddOns: new(true)}}, true},
	} {
		c.Converger = &operation.Converger{Last: &operation.Survey{Survey: &session.Survey{Estate: file}}}
		if got := c.holdsAddOns(); got != c.want {
			t.Errorf("%s: holds is %t", name, got)
		}
	}
}

func TestAHoldIsRefusedAfterEtcdHasStarted(t *testing.T) {
	kills := killsOf(t, restorePoint+" --hold-add-ons=false")
	m := &model{world: kills[len(kills)-1]}

	wantWords(t, fmt.Sprint(m.run(restorePoint+" --hold-add-ons")), "too late")
	must(t, m.run(restorePoint))
}
