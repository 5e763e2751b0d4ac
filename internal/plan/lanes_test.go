package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func machine(name string, role estate.Role, op Op, cost Disruption) Action {
	return Action{Step: blueprint.Step{ID: name, Name: name, Kind: blueprint.KindMachine, Turns: blueprint.Turns{Role: role, AtOnce: 1}}, Op: op, Disruption: cost}
}

// of puts a worker into a pool of which some may reboot at the same time.
func of(pool string, atOnce int, a Action) Action {
	a.Step.Turns.Pool, a.Step.Turns.AtOnce = pool, atOnce
	return a
}

// What of a change runs one at a time, and in which order.
func TestRollingChange(t *testing.T) {
	const cp, w = estate.RoleControlPlane, estate.RoleWorker
	for name, c := range map[string]struct {
		actions []Action
		want    string // lane and what comes first, of each
		notes   string
	}{
		"without a reboot": {[]Action{machine("cp1", cp, Update, Restart), machine("cp2", cp, Update, Restart), machine("w1", w, Update, Restart), machine("w2", w, Update, Restart), machine("w3", w, Update, Restart)},
			"[control plane [] control plane []  [cp1 cp2]  [cp1 cp2 w1]  [cp1 cp2 w1]]",
			"[control plane nodes change one at a time, so that etcd keeps its quorum; w1 changes first, then the other workers at the same time]"},
		"with a reboot": {[]Action{machine("cp1", cp, Keep, None), machine("w1", w, Update, Reboot), machine("w2", w, Update, Reboot)},
			"[workers [] workers [w1]]", "[w1 changes first, then the other workers, one reboot at a time]"},
		"some at a time": {[]Action{of("web", 3, machine("w1", w, Update, Reboot)), of("web", 3, machine("w2", w, Update, Reboot)), machine("j1", w, Update, Reboot)},
			"[workers of web [] workers of web [w1] workers [w1]]", "[w1 changes first, then the other workers, at most 3 of web and one of the other pools at a time]"},
		"some at a time, of all": {[]Action{of("web", 3, machine("w1", w, Update, Reboot)), of("web", 3, machine("w2", w, Update, Reboot))},
			"[workers of web [] workers of web [w1]]", "[w1 changes first, then the other workers, at most 3 of web at a time]"},
		"labels": {[]Action{machine("cp1", cp, Update, None), machine("w1", w, Update, None)},
			"[ []  []]", "[]"},
		"a new cluster": {[]Action{machine("cp1", cp, Create, None), machine("cp2", cp, Create, None), machine("w1", w, Create, None)},
			"[ []  []  []]", "[]"},
		"machines that were off": {[]Action{machine("cp1", cp, Wait, None), machine("w1", w, Wait, None), machine("w2", w, Wait, None)},
			"[ []  [cp1]  [cp1]]", "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			roll(c.actions, blueprint.KindMachine)
			var got []string
			for _, a := range slices.DeleteFunc(c.actions, func(a Action) bool { return a.Op == Keep }) {
				got = append(got, fmt.Sprint(a.Lane.Name, " ", a.After))
			}
			if fmt.Sprint(got) != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			if notes := fmt.Sprint("[", strings.Join(order(c.actions, blueprint.KindMachine), "; "), "]"); notes != c.notes {
				t.Errorf("got  %s\nwant %s", notes, c.notes)
			}
		})
	}
}

// The canary pool is upgraded before the control plane. It changes its settings like all others.
func TestCanaryPoolIsUpgradedFirst(t *testing.T) {
	for kind, want := range map[blueprint.Kind]string{
		blueprint.KindTalos:   "cp1 [c1 c2], cp2 [c1 c2], w1 [c1 c2 cp1 cp2], w2 [c1 c2 cp1 cp2 w1], c1 [], c2 [c1]",
		blueprint.KindMachine: "cp1 [], cp2 [], w1 [cp1 cp2], w2 [cp1 cp2 w1], c1 [cp1 cp2 w1], c2 [cp1 cp2 w1]",
	} {
		var actions []Action
		for _, name := range []string{"cp1", "cp2", "w1", "w2", "c1", "c2"} {
			role := estate.RoleWorker
			if name[:2] == "cp" {
				role = estate.RoleControlPlane
			}
			a := machine(name, role, Update, Reboot)
			a.Step.Kind, a.Step.Turns.Canary = kind, name[:1] == "c" && name[:2] != "cp"
			actions = append(actions, a)
		}
		roll(actions, kind)
		var got []string
		for _, a := range actions {
			got = append(got, fmt.Sprint(a.Step.ID, " ", a.After))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s\ngot  %s\nwant %s", kind, strings.Join(got, ", "), want)
		}
		if says := strings.Contains(strings.Join(order(actions, kind), ""), "the canary pool is upgraded first"); says != (kind == blueprint.KindTalos) {
			t.Errorf("%s: the plan names the canary pool: %t", kind, says)
		}
	}
}
