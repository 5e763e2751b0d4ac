package workload

import (
	"slices"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestLocalDataIsWhatOnlyTheNodeHas(t *testing.T) {
	mounting := func(name string, readOnly bool, source core.VolumeSource) pod {
		return pod{core.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name},
			Spec: core.PodSpec{Volumes: []core.Volume{{Name: "v", VolumeSource: source}},
				Containers: []core.Container{{VolumeMounts: []core.VolumeMount{{Name: "v", ReadOnly: readOnly}}}}}}}
	}
	folder := func(path string) core.VolumeSource {
		return core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: path}}
	}
	h := Contents{Impact: Deleted, Disks: Disks{MountPoint: "/var/mnt", Partitions: []string{"fast"}, External: []string{"shared"}},
		volumes: []core.PersistentVolume{{ObjectMeta: metav1.ObjectMeta{Name: "pv"}}},
		pods: []pod{mounting("database", false, folder("/var/db")), mounting("logs", true, folder("/var/log")),
			mounting("cilium", false, folder("/var/run/cilium")),
			mounting("nfs", false, folder("/var/mnt/shared/a")), mounting("cache", false, core.VolumeSource{EmptyDir: &core.EmptyDirVolumeSource{}})}}
	want := []string{"the user volume fast", "the local PersistentVolume pv", "the hostPath of a/database (/var/db)"}
	if got := h.LocalData(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
