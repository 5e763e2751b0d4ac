package workload

import (
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/plan"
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
	dead.folders = Traces{Jobs: []batch.Job{export, failed, job("before", 50, core.PodSpec{}), job("other-node", 200, core.PodSpec{NodeName: "web-2"}),
		job("other-pool", 200, core.PodSpec{NodeSelector: map[string]string{"pool": "db"}})},
		CronJobs: []batch.CronJob{never, nightly}}.foldersOn(dead.Node)
	if want := []Folder{{"Job", "a", "export", "/var/out"}, {"CronJob", "a", "export", "/var/out"}}; !slices.Equal(dead.folders, want) {
		t.Errorf("got %q, want %q", dead.folders, want)
	}
}

func TestFoldersOutlastTheirPods(t *testing.T) {
	const died = 1000
	template := func(folder, node string) core.PodTemplateSpec {
		spec := core.PodSpec{RestartPolicy: core.RestartPolicyAlways, NodeName: node,
			Volumes:    []core.Volume{{Name: "v", VolumeSource: core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: folder}}}},
			Containers: []core.Container{{VolumeMounts: []core.VolumeMount{{Name: "v"}}}}}
		return core.PodTemplateSpec{Spec: spec}
	}
	meta := metav1.ObjectMeta{Namespace: "shop", Name: "db"}
	set := func(node string) []apps.StatefulSet {
		return []apps.StatefulSet{{ObjectMeta: meta, Spec: apps.StatefulSetSpec{Template: template("/var/db", node)}}}
	}
	daemon := func(folder string) []apps.DaemonSet {
		return []apps.DaemonSet{{ObjectMeta: meta, Spec: apps.DaemonSetSpec{Template: template(folder, "")}}}
	}
	elsewhereSince := func(created int64) []core.Pod {
		p := readyPod("db-0", "StatefulSet", "web-2")
		p.CreationTimestamp = metav1.Unix(created, 0)
		return []core.Pod{p}
	}
	noteOf := func(uid string) map[string]string {
		return map[string]string{"web-1": `{"foldersOf": "` + uid + `", "folders": [{"kind": "pod", "namespace": "shop", "name": "a", "path": "/var/a"}]}`}
	}
	files := []apps.Deployment{{ObjectMeta: meta, Spec: apps.DeploymentSpec{Template: template("/var/db", "web-1")}}}

	for name, c := range map[string]struct {
		traces Traces
		byHand bool
		want   string
	}{
		"Deployment":             {traces: Traces{Deployments: files}, want: "the Deployment shop/db may have left in the hostPath /var/db"},
		"DaemonSet":              {traces: Traces{DaemonSets: daemon("/var/queue")}, want: "the DaemonSet shop/db"},
		"sockets":                {traces: Traces{DaemonSets: daemon("/var/run/cilium")}},
		"audit log":              {traces: Traces{DaemonSets: daemon(constants.KubernetesAuditLogDir)}},
		"successor elsewhere":    {traces: Traces{StatefulSets: set(""), Pods: elsewhereSince(died + 1)}, want: "the StatefulSet shop/db"},
		"always elsewhere":       {traces: Traces{StatefulSets: set(""), Pods: elsewhereSince(died - 1)}},
		"pinned to another node": {traces: Traces{StatefulSets: set("web-2")}},
		"noted by a release":     {traces: Traces{Repairs: noteOf("uid")}, want: "the pod shop/a may have left in the hostPath /var/a"},
		"noted of an older node": {traces: Traces{Repairs: noteOf("old")}, want: "its taint out-of-service has deleted"},
		"tainted by hand":        {byHand: true, want: "its taint out-of-service has deleted"},
	} {
		if c.traces.Repairs == nil {
			c.traces.Repairs = map[string]string{"web-1": `{"foldersOf": "uid"}`}
		}
		taint := kube.ReleaseTaint
		if c.byHand {
			taint.Value = "nodeshutdown"
		}
		dead := Contents{Impact: Deleted, Node: kube.NodeOf(core.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "web-1", UID: "uid", CreationTimestamp: metav1.Unix(100, 0)},
			Spec:       core.NodeSpec{Taints: []core.Taint{taint}},
			Status: core.NodeStatus{Conditions: []core.NodeCondition{
				{Type: core.NodeReady, Status: core.ConditionUnknown, LastTransitionTime: metav1.Unix(died, 0)}}}})}
		dead.folders = c.traces.foldersOn(dead.Node)

		got := strings.Join(dead.LocalData(), "\n")
		needsClass := slices.ContainsFunc(dead.Losses().Losses, func(l plan.Loss) bool { return l.Local })
		if !strings.Contains(got, c.want) || (got != "") != (c.want != "") || needsClass != (c.want != "") {
			t.Errorf("%s: the data is %q, want %q; it needs its class: %t", name, got, c.want, needsClass)
		}
	}
}
