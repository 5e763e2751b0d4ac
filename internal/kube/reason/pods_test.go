package reason

import (
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestWhyPodsDoNotRun(t *testing.T) {
	pod := func(s core.PodStatus) core.Pod {
		return core.Pod{ObjectMeta: metav1.ObjectMeta{Name: "web-1", Namespace: "shop"}, Spec: core.PodSpec{NodeName: "staging-system-1"}, Status: s}
	}
	const log = "; its log: `bastide kubectl ENV --namespace shop logs web-1 --container app --previous`"
	waits := func(reason, last string) []core.ContainerStatus {
		c := core.ContainerStatus{Name: "app", State: core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: reason}}}
		if reason == "CrashLoopBackOff" {
			c.LastTerminationState.Terminated = &core.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled", Message: last}
		}
		return []core.ContainerStatus{c}
	}
	for _, c := range []struct {
		name   string
		status core.PodStatus
		want   string
	}{
		{"runs", core.PodStatus{ContainerStatuses: []core.ContainerStatus{{Name: "app", Ready: true}}}, ""},
		{"starts", core.PodStatus{ContainerStatuses: waits("ContainerCreating", "")}, ""},
		{"no image", core.PodStatus{ContainerStatuses: waits("ImagePullBackOff", "")}, "app in pod web-1 on staging-system-1: ImagePullBackOff"},
		{"crashes at the start", core.PodStatus{InitContainerStatuses: waits("CrashLoopBackOff", "no such file")},
			"app in pod web-1 on staging-system-1: CrashLoopBackOff: no such file" + log},
		{"crashes without a word", core.PodStatus{ContainerStatuses: waits("CrashLoopBackOff", "")},
			"app in pod web-1 on staging-system-1: CrashLoopBackOff: exit code 137 (OOMKilled)" + log},
		{"no node", core.PodStatus{Conditions: []core.PodCondition{{Type: core.PodScheduled, Status: core.ConditionFalse, Reason: "Unschedulable",
			Message: "0/2 nodes are available"}}}, "pod web-1: 0/2 nodes are available"},
	} {
		if got := whyNotRunning([]core.Pod{pod(c.status)}); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
