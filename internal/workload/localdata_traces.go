package workload

import (
	"cmp"
	"context"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// Traces are the objects that still tell of hostPath data when the pods that wrote it are gone. A drain and the taint
// out-of-service delete pods, and Kubernetes deletes the finished pods of a dead node after five minutes.
type Traces struct {
	Deployments  []apps.Deployment
	StatefulSets []apps.StatefulSet
	DaemonSets   []apps.DaemonSet
	Jobs         []batch.Job
	CronJobs     []batch.CronJob
	Pods         []core.Pod        // at least those of the workloads that write to a hostPath
	Repairs      map[string]string // the data of RepairsConfigMap
}

// ReadTraces reads all except the pods.
func ReadTraces(ctx context.Context, api *kube.Client) (t Traces, _ error) {
	var errs [6]error
	t.Deployments, errs[0] = api.List[apps.Deployment](ctx)
	t.StatefulSets, errs[1] = api.List[apps.StatefulSet](ctx)
	t.DaemonSets, errs[2] = api.List[apps.DaemonSet](ctx)
	t.Jobs, errs[3] = api.List[batch.Job](ctx)
	t.CronJobs, errs[4] = api.List[batch.CronJob](ctx)
	t.Repairs, errs[5] = readRepairs(ctx, api)
	return t, cmp.Or(errs[:]...)
}

// readFolders finds the folders that pods may have left on the node. It lists only the pods that can rule one out.
func (c Contents) readFolders(ctx context.Context, api *kube.Client) ([]Folder, error) {
	t, err := ReadTraces(ctx, api)
	if err != nil {
		return nil, err
	}

	listed := map[string]bool{unknownFolder.Namespace: true}
	for _, f := range t.foldersOn(c.Node) {
		if listed[f.Namespace] {
			continue
		}
		pods, err := api.List[core.Pod](ctx, kube.In(f.Namespace))
		if err != nil {
			return nil, err
		}
		t.Pods = append(t.Pods, pods...)
		listed[f.Namespace] = true
	}
	return t.foldersOn(c.Node), nil
}

// foldersOn lists the hostPaths that pods may have written on a node, whether or not the node still has those pods.
func (t Traces) foldersOn(node kube.Node) []Folder {
	folders := notedFolders(t.Repairs, node)
	add := func(kind string, meta metav1.ObjectMeta, template core.PodTemplateSpec) {
		if p := (pod{core.Pod{ObjectMeta: meta, Spec: template.Spec}}); p.mayHaveRunOn(node) {
			folders = append(folders, p.folders(kind)...)
		}
	}
	addReplicated := func(kind string, meta metav1.ObjectMeta, template core.PodTemplateSpec, replicas *int32) {
		if !t.runsElsewhere(workload{"apps/v1", kind, meta.Namespace, meta.Name}, replicas, node) {
			add(kind, meta, template)
		}
	}

	for _, w := range t.Deployments {
		addReplicated("Deployment", w.ObjectMeta, w.Spec.Template, w.Spec.Replicas)
	}
	for _, w := range t.StatefulSets {
		addReplicated("StatefulSet", w.ObjectMeta, w.Spec.Template, w.Spec.Replicas)
	}
	for _, w := range t.DaemonSets {
		add("DaemonSet", w.ObjectMeta, w.Spec.Template)
	}
	for _, j := range t.Jobs {
		beforeNode := endOf(j).Before(&node.Object.CreationTimestamp)
		if j.Status.StartTime != nil && !beforeNode {
			add("Job", j.ObjectMeta, j.Spec.Template)
		}
	}
	for _, j := range t.CronJobs {
		if j.Status.LastScheduleTime != nil {
			add("CronJob", j.ObjectMeta, j.Spec.JobTemplate.Spec.Template)
		}
	}
	return folders
}

// mayHaveRunOn reports whether a node admitted such a pod while it worked. Of a deleted Node, only the name is known.
func (p pod) mayHaveRunOn(node kube.Node) bool {
	if p.Spec.NodeName != "" {
		return p.Spec.NodeName == node.Name
	}
	if node.Object.CreationTimestamp.IsZero() {
		return cmp.Or(p.Spec.NodeSelector[core.LabelHostname], node.Name) == node.Name
	}
	return p.fits(whileAlive(node))
}

// runsElsewhere reports whether a workload has all its pods on other nodes, and none of them can be the successor of
// one that the node has lost.
func (t Traces) runsElsewhere(w workload, replicas *int32, node kube.Node) bool {
	missing := int32(1) // a workload that is scaled to zero may have run anywhere
	if replicas != nil {
		missing = max(missing, *replicas)
	}
	for _, p := range t.Pods {
		its, _ := workloadOf(pod{p})
		if its == w && (pod{p}).placed() && p.Spec.NodeName != node.Name && servedAt(node, p.CreationTimestamp) {
			missing--
		}
	}
	return missing <= 0
}

// servedAt reports whether a node is known to have kept its pods until some time. A cordon does not say when it began.
func servedAt(node kube.Node, at metav1.Time) bool {
	if node.Ready {
		return node.Schedulable && !kube.OutOfService(&node.Object)
	}
	return node.Schedulable && slices.ContainsFunc(node.Object.Status.Conditions, func(c core.NodeCondition) bool {
		return c.Type == core.NodeReady && at.Before(&c.LastTransitionTime)
	})
}

// endOf is the time at which a Job succeeded or failed. It is nil while the Job runs.
func endOf(j batch.Job) *metav1.Time {
	for _, c := range j.Status.Conditions {
		if c.Type == batch.JobFailed && c.Status == core.ConditionTrue {
			return &c.LastTransitionTime
		}
	}
	return j.Status.CompletionTime
}

// whileAlive is a node without the state and the taints that its death gave it.
func whileAlive(n kube.Node) kube.Node {
	n.Ready = true
	n.Schedulable = true
	n.Object.Spec.Taints = slices.DeleteFunc(slices.Clone(n.Object.Spec.Taints), func(t core.Taint) bool {
		return slices.ContainsFunc(automaticPrefixes, func(prefix string) bool { return strings.HasPrefix(t.Key, prefix) })
	})
	return n
}
