package refresh

import (
	"slices"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
)

// workloads are the current pod templates in kube-system, by the name of their Deployment or CronJob. That name is also
// the value of their app label.
type workloads map[string]core.PodTemplateSpec

func (w workloads) folders() []string {
	if len(w) == 0 {
		return nil
	}
	all := []string{"replicasets/kube-system", "jobs/kube-system", "pods/kube-system"}
	for name := range w {
		all = append(all, "deployments/kube-system/"+name, "cronjobs/kube-system/"+name)
	}
	return all
}

// edit corrects a Deployment or CronJob, and drops what was made from its outdated template and could still run. Each
// scheduled etcd snapshot has such a Job: the one that took it.
func (w workloads) edit(object runtime.Object) (keep bool) {
	switch o := object.(type) {
	case *apps.Deployment:
		if w.correct(&o.Spec.Template) {
			o.Generation++
			o.Status = apps.DeploymentStatus{}
		}
	case *batch.CronJob:
		if w.correct(&o.Spec.JobTemplate.Spec.Template) {
			o.Generation++
		}
	case *apps.ReplicaSet:
		return !w.correct(&o.Spec.Template)
	case *batch.Job:
		return finished(o) || !w.correct(&o.Spec.Template)
	case *core.Pod:
		return kube.Finished(*o) || !w.correct(&core.PodTemplateSpec{ObjectMeta: o.ObjectMeta, Spec: o.Spec})
	}
	return true
}

func finished(job *batch.Job) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batch.JobCondition) bool {
		return c.Status == core.ConditionTrue && (c.Type == batch.JobComplete || c.Type == batch.JobFailed)
	})
}

// correct gives the variables and annotations of a template their current values. It leaves images and arguments to the
// add-on, which also grants the permissions that a newer program needs.
func (w workloads) correct(have *core.PodTemplateSpec) (changed bool) {
	want := w[have.Labels["app"]]
	for name, old := range have.Annotations {
		if value := want.Annotations[name]; value != "" && value != old {
			have.Annotations[name] = value
			changed = true
		}
	}

	values := variables(want.Spec)
	for _, c := range have.Spec.Containers {
		for i, old := range c.Env {
			if value := values[variable{c.Name, old.Name}]; value != "" && value != old.Value {
				c.Env[i] = core.EnvVar{Name: old.Name, Value: value}
				changed = true
			}
		}
	}
	return changed
}

type variable struct{ container, name string }

func variables(pod core.PodSpec) map[variable]string {
	values := map[variable]string{}
	for _, c := range pod.Containers {
		for _, v := range c.Env {
			values[variable{c.Name, v.Name}] = v.Value
		}
	}
	return values
}
