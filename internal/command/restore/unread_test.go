package restore

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/talos"
)

func TestAnUnreadAddOnStopsTheRestoreOfAWorkingCluster(t *testing.T) {
	for _, command := range []string{"bastide restore ENV", restorePoint, restorePoint + " --hold-add-ons"} {
		m := &model{world: newWorld([]string{"running"}, 0, 3), unreadAddOn: "shop"}

		err := m.run(command)

		wantWords(t, fmt.Sprint(err), "app.yaml has a typo")
		if outcome.CodeOf(err) != outcome.Refused || len(m.kills)+len(m.asked) > 0 {
			t.Errorf("%s: %v after %d changes and the prompts %q", command, err, len(m.kills), m.asked)
		}
	}
}

func TestAnUnreadAddOnIsNamedAndEtcdStarts(t *testing.T) {
	for _, c := range []struct{ node, command, addOn string }{
		{"gone", "bastide restore ENV", "shop"},
		{"gone", restorePoint + " --hold-add-ons", "shop"},
		{"running", restorePoint, estate.MaintainName},
		{"running", restorePoint, estate.BackupName},
	} {
		m := &model{world: newWorld([]string{c.node}, 0, 3), unreadAddOn: c.addOn}

		must(t, m.run(c.command))

		wantWords(t, fmt.Sprint(m.said, m.asked), "does not apply these add-ons: "+c.addOn, "app.yaml has a typo", "bastide up")
		if !m.quorum() || m.mark == "" {
			t.Errorf("%+v: etcd does not run with restored data", c)
		}
	}
}

func TestAnUnreadAddOnDoesNotProlongTheOutageOfAKilledRestore(t *testing.T) {
	outages := 0
	for _, w := range killsOf(t, restorePoint) {
		if w.quorum() && !w.data.workersOff {
			continue
		}
		outages++
		m := &model{world: w, unreadAddOn: "shop"}

		if err := m.run(restorePoint); err != nil || !m.quorum() || m.data.workersOff {
			t.Errorf("after %+v: %v", w, err)
		}
	}

	if outages == 0 {
		t.Error("no kill left the cluster down")
	}
}

func TestAnUnreadAddOnStopsARebuild(t *testing.T) {
	m := &model{world: newWorld([]string{"gone"}, 0, 3), unreadAddOn: "shop"}
	v, err := m.Look(t.Context(), session.Request{})
	must(t, err)

	r := restore{scope: scope{moved: true}}

	wantWords(t, fmt.Sprint(r.refuseUnreadAddOns(v)), "app.yaml has a typo")
}

func TestThePromptNamesADeadWorker(t *testing.T) {
	m := &model{world: newWorld([]string{"gone"}, 0, 3)}
	v, err := m.Look(t.Context(), session.Request{})
	must(t, err)
	v.Cluster = &talos.Cluster{Dead: talos.DeadWorkers{"web-2"}}

	for _, etcd := range []etcdState{notReplaced, replacedEarlier} {
		r := &restore{Converger: &operation.Converger{Last: v}, target: m, source: dataOf("0", 3), etcd: etcd}
		r.point = newPointRestore(r)

		wantWords(t, strings.Join(r.cautions(t.Context(), v, members{}, addOnChanges{}), "\n"), "continues without them: web-2")
	}
}
