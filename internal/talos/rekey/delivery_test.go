package rekey

import (
	"context"
	"errors"
	"testing"

	core "k8s.io/api/core/v1"
)

func TestRestartsWaitOnlyForKubeletsWithTheOldAuthority(t *testing.T) {
	files := map[string]string{"current": "NEW", "behind": "OLD", "idle": "OLD"}
	d := delivery{authority: "NEW", read: func(_ context.Context, node, file string) (string, error) {
		if files[node] == "" || file != "/var/lib/kubelet/pods/u/volumes/kubernetes.io~projected/kube-api-access-x/ca.crt" {
			return "", errors.New("no such file")
		}
		return files[node], nil
	}}

	on := func(node string, phase core.PodPhase) (p core.Pod) {
		p.UID = "u"
		p.Spec.NodeName = node
		p.Spec.Volumes = []core.Volume{{Name: "kube-api-access-x", VolumeSource: core.VolumeSource{Projected: &core.ProjectedVolumeSource{}}}}
		p.Status.Phase = phase
		return p
	}

	got := d.lagging(t.Context(), []core.Pod{on("behind", core.PodRunning), on("current", core.PodRunning),
		on("behind", core.PodRunning), on("idle", core.PodSucceeded), on("silent", core.PodRunning)})
	if len(got) != 1 || got[0].Spec.NodeName != "behind" {
		t.Errorf("want one pod of the node that is behind: %v", got)
	}
}
