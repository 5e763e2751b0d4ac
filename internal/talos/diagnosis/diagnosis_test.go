package diagnosis

import (
	"strings"
	"testing"

	"bastide/internal/outcome/advice"
)

func TestOutdatedSecretsAreNoReasonToGiveUpANode(t *testing.T) {
	state := State{Nodes: []Node{{Name: "cp-1", Condition: Silent}}}
	if do := Of(state).Advice.Text; !strings.Contains(do, "--lost") {
		t.Errorf("the advice for a dead node is %q", do)
	}

	state.Foreign = []string{"cp-1"}
	d := Of(state)
	if !strings.Contains(d.Advice.Text, "git pull") || strings.Contains(d.Advice.Text, "--lost") || !UpRefuses(d.Cause) {
		t.Errorf("the diagnosis is %+v", d)
	}

	state.Nodes = append(state.Nodes, Node{Name: "cp-2", Condition: Voting})
	if do := Of(state).Advice.Text; do != d.Advice.Text {
		t.Errorf("while a rotation is under way, the advice is %q", do)
	}
}

func TestASilentNodeMayBeBootingOrShutOut(t *testing.T) {
	state := State{Nodes: []Node{{Name: "cp-1", Condition: Silent, Restart: advice.Command{"scw", "reboot"}}}}
	d := Of(state)
	wait := strings.Index(d.Advice.Text, "wait")
	restart := strings.Index(d.Advice.Text, "scw reboot")
	if wait < 0 || restart < wait || d.Advice.Command.String() != "scw reboot" || !strings.Contains(d.What, "admin.cidrs") {
		t.Errorf("the diagnosis is %+v", d)
	}

	state.AdmitsCaller = true
	if what := Of(state).What; !strings.Contains(what, "--caller-address") {
		t.Errorf("with admin.admitCaller, the problem is %q", what)
	}
}

func TestASilentClusterIsNotRestartedFirstOrAtOnce(t *testing.T) {
	var state State
	for _, name := range []string{"cp-1", "cp-2", "cp-3"} {
		state.Nodes = append(state.Nodes, Node{Name: name, Condition: Silent, Restart: advice.Command{"scw", "reboot", name}})
	}
	if do := Of(state).Advice; do.Command.String() != "scw reboot cp-1" || strings.Count(do.Text, "`scw reboot cp-") != 3 {
		t.Errorf("the advice is %q", do)
	}

	state.MayBeShutOut = true
	do := Of(state).Advice
	if first, _, _ := strings.Cut(do.Text, "scw reboot"); !strings.Contains(first, "admin.cidrs") || !do.Command.Is("bastide", "up") {
		t.Errorf("when no node answers, the advice is %q", do)
	}
}
