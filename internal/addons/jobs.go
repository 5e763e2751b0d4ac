package addons

import (
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/plan"
)

// lasting makes a Job stay after it has finished. One that Kubernetes deletes would look as if it
// had never run, and each up would run it again.
func lasting(o *kube.Object) {
	if _, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "ttlSecondsAfterFinished"); o.GetKind() == "Job" && found {
		unstructured.RemoveNestedField(o.Object, "spec", "ttlSecondsAfterFinished")
	}
}

// replacementOf is the change of a Job that has to be replaced.
func replacementOf(have *kube.Object) change {
	c := change{Line: plan.Line{Op: plan.ObjectReplaced, Effects: plan.Runs}}
	if done, _ := ended(have); !done {
		c.Effects |= plan.Stops
	}
	return c
}

// outdated says by the API server's answer that a Job has to be replaced: its program cannot change.
func outdated(have *kube.Object, err error) bool {
	told := kube.Answer(err)
	return have != nil && have.GetKind() == "Job" && isManaged(have) && apierrors.IsInvalid(err) && told.Details != nil &&
		!slices.ContainsFunc(told.Details.Causes, func(c metav1.StatusCause) bool { return !strings.Contains(c.Message, "field is immutable") })
}

// clear deletes an outdated Job or hook after its pods, so that it never runs twice at the same time.
func (r *rollout) clear(ctx context.Context, have *kube.Object) error {
	policy := metav1.DeletePropagationForeground
	if done, _ := ended(have); done || have.GetKind() != "Job" {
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
