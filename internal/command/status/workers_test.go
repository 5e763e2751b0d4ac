package status

import (
	"slices"
	"testing"

	"bastide/internal/outcome/problem"
	"bastide/internal/talos/diagnosis"
)

func TestNoWorkerIsCritical(t *testing.T) {
	w := newWorld(t)
	w.Kubernetes[3].Schedulable = false
	w.wantCauses()

	w.lose("staging-system-2", diagnosis.Off)
	w.Kubernetes[4].Ready = true // Kubernetes has not noticed yet
	got := w.wantCauses("node-off", "no-worker").Causes[1]
	if got.Cause.Entry().Severity != problem.Critical || got.Advice.Command.String() != "bastide node uncordon ENV staging-system-1" {
		t.Errorf("%+v", got)
	}
	for node, reported := range map[string]bool{"staging-system-2": false, "staging-cp-1": true} {
		if left := w.unexcused(Excuse{Nodes: []string{node}}); slices.Contains(left, subjectWorkers) != reported {
			t.Errorf("while %s changes: %q", node, left)
		}
	}

	w.Kubernetes[0].Object.Spec.Taints = nil // the control plane runs applications
	w.wantCauses("node-off")
}

func TestAnEstateWithoutPoolsIsHealthy(t *testing.T) {
	w := newWorld(t)
	w.Nodes = w.Nodes[:3]
	w.Kubernetes = w.Kubernetes[:3]
	w.wantCauses()
}
