package workload

import (
	"context"
	"slices"
	"strings"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// DataOfJobs names the hostPaths that Jobs and CronJobs may have written on the node. Kubernetes deletes the finished
// pods of a dead node after five minutes, so only the templates still tell. Nothing tells of a Job that was deleted.
func (c Contents) DataOfJobs(ctx context.Context, api *kube.Client) ([]string, error) {
	jobs, err := kube.List[batch.Job](ctx, api, "/apis/batch/v1/jobs", nil)
	if err != nil {
		return nil, err
	}
	cronJobs, err := kube.List[batch.CronJob](ctx, api, "/apis/batch/v1/cronjobs", nil)
	return c.dataOfJobs(jobs, cronJobs), err
}

func (c Contents) dataOfJobs(jobs []batch.Job, cronJobs []batch.CronJob) (out []string) {
	node := whileAlive(c.Node)
	add := func(kind string, meta metav1.ObjectMeta, job batch.JobSpec) {
		p := pod{core.Pod{ObjectMeta: meta, Spec: job.Template.Spec}}
		if p.Spec.NodeName != node.Name && (p.Spec.NodeName != "" || !p.fits(node)) {
			return
		}
		for _, v := range p.Spec.Volumes {
			if folder := c.writtenFolder(p, v); folder != "" {
				out = append(out, "what the "+kind+" "+p.String()+" may have left in the hostPath "+folder)
			}
		}
	}
	for _, j := range jobs {
		beforeNode := endOf(j).Before(&node.Object.CreationTimestamp)
		if j.Status.StartTime != nil && !beforeNode {
			add("Job", j.ObjectMeta, j.Spec)
		}
	}
	for _, j := range cronJobs {
		if j.Status.LastScheduleTime != nil {
			add("CronJob", j.ObjectMeta, j.Spec.JobTemplate.Spec)
		}
	}
	return out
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
