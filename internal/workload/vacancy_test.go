package workload

import (
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

func TestARepeatedRebootRemovesTheCordonOfTheFirst(t *testing.T) {
	k := newKube(t)
	k.killedAfterDrain()
	k.nodes[0].Status.Conditions[0].Status = core.ConditionFalse
	dr, api := k.run(instant, workers...)
	dr.Connect = func() (*kube.Client, error) { return api, nil }

	v, err := dr.Vacate(t.Context(), dr.Nodes[0], false, k.say)
	if err != nil || !k.nodes[0].Spec.Unschedulable {
		t.Fatalf("before the reboot: %v, cordoned %v", err, k.nodes[0].Spec.Unschedulable)
	}
	defer v.Close()

	k.nodes[0].Status.Conditions[0].Status = core.ConditionTrue
	if err := v.UncordonRebooted(t.Context()); err != nil || k.nodes[0].Spec.Unschedulable {
		t.Errorf("after the reboot: %v, cordoned %v", err, k.nodes[0].Spec.Unschedulable)
	}
}
