package workload

import (
	"slices"
	"testing"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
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

func TestFilesOfFinishedJobsAreLocalData(t *testing.T) {
	dead := Contents{Impact: Deleted, Node: kube.NodeOf(core.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "web-1", CreationTimestamp: metav1.Unix(100, 0)},
		Spec:       core.NodeSpec{Taints: []core.Taint{{Key: core.TaintNodeUnreachable, Effect: core.TaintEffectNoSchedule}}}})}
	job := func(name string, ended int64, spec core.PodSpec) batch.Job {
		spec.Volumes = []core.Volume{{Name: "v", VolumeSource: core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/var/out"}}}}
		spec.Containers = []core.Container{{VolumeMounts: []core.VolumeMount{{Name: "v"}}}}
		at := metav1.Unix(ended, 0)
		return batch.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name},
			Spec: batch.JobSpec{Template: core.PodTemplateSpec{Spec: spec}}, Status: batch.JobStatus{StartTime: &at, CompletionTime: &at}}
	}
	export := job("export", 200, core.PodSpec{})
	never := batch.CronJob{ObjectMeta: export.ObjectMeta, Spec: batch.CronJobSpec{JobTemplate: batch.JobTemplateSpec{Spec: export.Spec}}}
	nightly := never
	nightly.Status.LastScheduleTime = export.Status.StartTime
	failed := job("failed-before", 50, core.PodSpec{})
	failed.Status.CompletionTime = nil
	failed.Status.Conditions = []batch.JobCondition{{Type: batch.JobFailed, Status: core.ConditionTrue, LastTransitionTime: metav1.Unix(60, 0)}}
	got := dead.dataOfJobs([]batch.Job{export, failed, job("before", 50, core.PodSpec{}), job("other-node", 200, core.PodSpec{NodeName: "web-2"}),
		job("other-pool", 200, core.PodSpec{NodeSelector: map[string]string{"pool": "db"}})}, []batch.CronJob{never, nightly})
	const left = " a/export may have left in the hostPath /var/out"
	if want := []string{"what the Job" + left, "what the CronJob" + left}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
