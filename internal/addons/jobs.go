package addons

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// lasting makes a Job stay after it has finished. One that Kubernetes deletes would look as if it
// had never run, and each up would run it again.
func lasting(o *kube.Object) {
	if _, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "ttlSecondsAfterFinished"); o.GetKind() == "Job" && found {
		unstructured.RemoveNestedField(o.Object, "spec", "ttlSecondsAfterFinished")
	}
}

// replacement is the change of a Job that has to be replaced.
var replacement = change{Line: plan.Line{Op: plan.ObjectReplaced, Effects: plan.Runs}}

// outdated says by the API server's answer that an object has to be replaced, such as a Job whose program changes.
func outdated(have *kube.Object, err error) bool {
	if have != nil && tenant.IsCustomerBinding(have) { // a listed tenant has its own role, and roleRef cannot change
		return apierrors.IsInvalid(err)
	}
	told := kube.Answer(err)
	otherCause := func(c metav1.StatusCause) bool { return !strings.Contains(c.Message, "field is immutable") }
	return have != nil && have.GetKind() == "Job" && object.IsDeletable(have) && apierrors.IsInvalid(err) &&
		told.Details != nil && !slices.ContainsFunc(told.Details.Causes, otherCause)
}

// clear deletes an outdated Job or hook after its pods, so that it never runs twice at the same time. It waits for one
// whose program still runs, which may be halfway through a migration.
func (r *rollout) clear(ctx context.Context, have *kube.Object) error {
	if err := refuseWorking(ctx, r.api, have); err != nil {
		return err
	}
	policy := metav1.DeletePropagationForeground
	if done, _ := hooks.Ended(have); done || have.GetKind() != "Job" {
		policy = metav1.DeletePropagationBackground
	}
	uri, err := r.api.URI(ctx, have)
	if err == nil {
		err = r.guard().retainOwned(ctx, have)
	}
	if err == nil {
		err = r.api.Delete(ctx, uri+"?propagationPolicy="+string(policy))
	}
	if err == nil {
		text := "the old one has to be deleted first"
		if cause := reason.Of(ctx, r.api, have); cause != "" {
			text += "; " + r.hidden(have).From(cause)
		}
		err = errors.New(text)
	}
	return err
}

func refuseWorking(ctx context.Context, api *kube.Client, have *kube.Object) error {
	if done, _ := hooks.Ended(have); done || !hooks.RunsOnce(have) || have.GetDeletionTimestamp() != nil {
		return nil
	}
	pods, err := podsOfRun(ctx, api, have)
	if err != nil || (!halfDone(have) && !slices.ContainsFunc(pods, works)) {
		return err
	}
	return errors.New(advice.Sayf("its earlier run has not ended; wait for that, or stop it with `%s`",
		deletion(object.RefOf(have))).Text)
}

// halfDone reports whether a Job that has not ended has some of its completions. Between two, none of its pods runs.
func halfDone(job *kube.Object) bool {
	succeeded, _, _ := unstructured.NestedFieldNoCopy(job.Object, "status", "succeeded") // it is omitted if zero
	suspended, _, _ := unstructured.NestedBool(job.Object, "spec", "suspend")
	return succeeded != nil && !suspended
}

// podsOfRun returns those of a Job, or a Pod itself.
func podsOfRun(ctx context.Context, api *kube.Client, have *kube.Object) ([]core.Pod, error) {
	own := kube.WithLabels(batch.ControllerUidLabel + "=" + string(have.GetUID()))
	if have.GetKind() == "Pod" {
		own = kube.WithFields("metadata.name=" + have.GetName())
	}
	return api.List[core.Pod](ctx, kube.In(have.GetNamespace()), own)
}

// letRunsFinish keeps the deletion of a CronJob from ending its active Jobs. They delete themselves an hour after
// their end.
func letRunsFinish(ctx context.Context, api *kube.Client, have *kube.Object) error {
	if have.GetKind() != "CronJob" || object.RefOf(have).Custom() {
		return nil
	}
	jobs, err := api.List[batch.Job](ctx, kube.In(have.GetNamespace()))
	for _, job := range jobs {
		if metav1.IsControlledBy(&job, have) && goesOn(job) {
			const free = `{"metadata":{"ownerReferences":null},"spec":{"ttlSecondsAfterFinished":3600}}`
			err = errors.Join(err, api.Patch(ctx, kube.Jobs.In(job.Namespace).Named(job.Name), json.RawMessage(free)))
		}
	}
	return err
}

// goesOn reports whether a Job has a pod or will get one. It has none before a retry, or between two completions.
func goesOn(job batch.Job) bool {
	over := []batch.JobConditionType{batch.JobComplete, batch.JobFailed, batch.JobSuspended}
	return !slices.ContainsFunc(job.Status.Conditions, func(c batch.JobCondition) bool {
		return c.Status == core.ConditionTrue && slices.Contains(over, c.Type)
	})
}
