package namespace

import (
	"context"
	"slices"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons"
	"bastide/internal/kube"
)

// Work that had finished before the backup must not be repeated on the restored data.

// releasers are the field managers of programs that create a missing Job again at the next release.
var releasers = []string{kube.Manager, "argocd-controller", "helm", "helm-controller", "kustomize-controller"}

func asJob(o *kube.Object) (job batch.Job) {
	if kindOf(o) == "Job.batch" {
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &job) // the API server has checked it
	}
	return job
}

func hasCondition(job batch.Job, types ...batch.JobConditionType) bool {
	return slices.ContainsFunc(job.Status.Conditions, func(c batch.JobCondition) bool {
		return c.Status == core.ConditionTrue && slices.Contains(types, c.Type)
	})
}

func finishedJob(o *kube.Object) bool {
	return hasCondition(asJob(o), batch.JobComplete, batch.JobFailed, batch.JobSuccessCriteriaMet, batch.JobFailureTarget)
}

// returnsFinished reports whether a Job is restored with its result, because a release would otherwise run it again.
func returnsFinished(o *kube.Object) bool {
	job := asJob(o)
	return hasCondition(job, batch.JobComplete, batch.JobFailed) && job.Spec.TTLSecondsAfterFinished == nil &&
		slices.ContainsFunc(releasers, func(manager string) bool { return managedBy(o, manager) })
}

// restoreResult gives such a Job its status. It was created suspended, so it has started no pod.
func (s *Survey) restoreResult(ctx context.Context, _ int, stored *kube.Object) error {
	if !returnsFinished(stored) {
		return nil
	}
	have, err := s.API.Find(ctx, stored)
	if err != nil || have == nil || !managedBy(have, creator) {
		return err
	}
	uri, err := s.API.URI(ctx, stored)
	if err != nil {
		return err
	}

	job := asJob(stored)
	if !finishedJob(have) {
		err := s.API.PatchAs(ctx, manager, uri+"/status", map[string]batch.JobStatus{"status": resultOf(job)})
		if err != nil { // it stays suspended
			return s.noteRefusal(stored, err)
		}
	}
	return s.API.PatchAs(ctx, manager, uri, map[string]map[string]*bool{"spec": {"suspend": job.Spec.Suspend}})
}

// resultOf returns the status of a finished Job, with the condition that Kubernetes has required before the last one
// since 1.31.
func resultOf(job batch.Job) batch.JobStatus {
	interim := batch.JobFailureTarget
	if hasCondition(job, batch.JobComplete) {
		interim = batch.JobSuccessCriteriaMet
	}
	if !hasCondition(job, interim) {
		job.Status.Conditions = slices.Insert(job.Status.Conditions, 0,
			batch.JobCondition{Type: interim, Status: core.ConditionTrue})
	}
	return job.Status
}

// restoreHooks tells the add-ons which hooks had run in the namespace when it was backed up.
func (s *Survey) restoreHooks(ctx context.Context) error {
	if len(s.Content.inventories) == 0 {
		return nil
	}
	live, err := findNamespace(ctx, s.API, s.name())
	if err != nil || live == nil {
		return err
	}
	old := s.Content.namespace.GetUID()
	return addons.RestoreHooks(ctx, s.API, s.Content.inventories, string(old), string(live.GetUID()))
}

func isInventory(o *kube.Object) bool {
	return kindOf(o) == "ConfigMap" && o.GetNamespace() == metav1.NamespaceSystem && addons.IsInventory(o.GetName())
}
