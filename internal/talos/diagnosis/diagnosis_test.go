package diagnosis

import (
	"strings"
	"testing"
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
