package node

import (
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

func TestAKubeletRejectsWhatDoesNotFit(t *testing.T) {
	admitted := admittedPods{}
	try := func(uid types.UID, cpus int, memory int64, want string) {
		t.Helper()
		p := &core.Pod{Spec: core.PodSpec{Containers: []core.Container{{Resources: core.ResourceRequirements{Requests: cpuAndMemory(cpus, memory)}}}}}
		p.UID = uid

		got := ""
		if status := admitted.add(p, cpuAndMemory(2, 4<<30)); status != nil {
			got = status.Reason
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", uid, got, want)
		}
	}

	try("too large", 0, 5<<30, "OutOfmemory")
	try("first", 2, 3<<30, "")
	try("second", 1, 1<<30, "OutOfcpu")
	try("the rest", 0, 1<<30, "")
	admitted.keepOnly(nil)
	try("successor", 2, 4<<30, "")
}
