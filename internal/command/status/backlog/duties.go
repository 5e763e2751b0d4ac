package backlog

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// duty is one kind of work of a controller, on objects of the type T.
type duty[T core.Service | core.PersistentVolumeClaim | core.PersistentVolume] struct {
	addOn               string
	source              string   // part of the name of the component that writes the events
	failures, successes []string // reasons of events

	kind, noun string
	what       string // the problem, up to the object's name
	undone     func(T) (metav1.ObjectMeta, bool)
}

var (
	balancers = duty[core.Service]{
		addOn: estate.CloudControllerName, source: "service-controller",
		failures:  []string{"SyncLoadBalancerFailed", "DeleteLoadBalancerFailed"},
		successes: []string{"EnsuredLoadBalancer", "DeletedLoadBalancer"},
		kind:      "Service", noun: "the Service ",
		what: "the cloud controller keeps failing at the load balancer of ",
		undone: func(s core.Service) (metav1.ObjectMeta, bool) {
			return s.ObjectMeta, s.Spec.Type == core.ServiceTypeLoadBalancer || len(s.Finalizers) > 0
		},
	}

	newVolumes = duty[core.PersistentVolumeClaim]{
		addOn: estate.StorageName, source: reclaim.Driver, failures: []string{"ProvisioningFailed"},
		kind: "PersistentVolumeClaim", noun: "the claim ",
		what: "the storage driver keeps failing to create the volume of ",
		undone: func(c core.PersistentVolumeClaim) (metav1.ObjectMeta, bool) {
			return c.ObjectMeta, c.Spec.VolumeName == ""
		},
	}

	largerVolumes = duty[core.PersistentVolumeClaim]{
		addOn: estate.StorageName, source: reclaim.Driver, failures: []string{"VolumeResizeFailed"},
		kind: "PersistentVolumeClaim", noun: "the claim ",
		what: "the storage driver keeps failing to grow the volume of ",
		undone: func(c core.PersistentVolumeClaim) (metav1.ObjectMeta, bool) {
			awaitsPod := slices.ContainsFunc(c.Status.Conditions, func(at core.PersistentVolumeClaimCondition) bool {
				return at.Type == core.PersistentVolumeClaimFileSystemResizePending
			})
			tooSmall := c.Spec.Resources.Requests.Storage().Cmp(*c.Status.Capacity.Storage()) > 0
			return c.ObjectMeta, tooSmall && !awaitsPod
		},
	}

	oldVolumes = duty[core.PersistentVolume]{
		addOn: estate.StorageName, source: reclaim.Driver, failures: []string{"VolumeFailedDelete"},
		kind: "PersistentVolume", noun: "the PersistentVolume ",
		what: "the storage driver keeps failing to delete ",
		undone: func(v core.PersistentVolume) (metav1.ObjectMeta, bool) {
			return v.ObjectMeta, reclaim.StateOf(&v) == reclaim.Deleting
		},
	}
)

// read returns a problem for each object whose work keeps failing. It lists the objects only if the events show a
// lasting failure.
func (d duty[T]) read(ctx context.Context, api *kube.Client) (all []problem.Problem, err error) {
	reasons, err := d.readFailures(ctx, api)
	if err != nil || len(reasons) == 0 {
		return nil, err
	}

	objects, err := api.List[T](ctx)
	if err != nil {
		return nil, err
	}

	for _, o := range objects {
		meta, undone := d.undone(o)
		why := reasons[keyOf(meta.Namespace, meta.UID)]
		if !undone || why == "" {
			continue
		}

		subject := d.noun + path.Join(meta.Namespace, meta.Name)
		all = append(all, problem.Problem{Cause: problem.ControllerFailing, Subject: subject, What: d.what + subject,
			Why: why, Advice: d.advise(meta, why)})
	}
	return all, nil
}

// keyOf identifies an object. It includes the namespace, so that a tenant's event counts only for the tenant's objects.
func keyOf(namespace string, uid types.UID) string {
	return cmp.Or(namespace, metav1.NamespaceDefault) + "/" + string(uid)
}

// readFailures returns the reason of each lasting failure, by the key of its object.
func (d duty[T]) readFailures(ctx context.Context, api *kube.Client) (map[string]string, error) {
	selector := fields.Set{"involvedObject.kind": d.kind}
	if len(d.failures)+len(d.successes) == 1 {
		selector["reason"] = d.failures[0]
	}
	events, err := api.List[core.Event](ctx, kube.WithFields(selector.String()))
	if err != nil {
		return nil, err
	}

	byObject := map[string]attempts{}
	for _, e := range events {
		if !strings.Contains(e.Source.Component, d.source) {
			continue
		}

		key := keyOf(e.Namespace, e.InvolvedObject.UID)
		a := byObject[key]
		switch {
		case slices.Contains(d.failures, e.Reason):
			a.failures = append(a.failures, failure{e.FirstTimestamp.Time, e.LastTimestamp.Time, e.Message})
		case slices.Contains(d.successes, e.Reason) && e.LastTimestamp.After(a.succeeded):
			a.succeeded = e.LastTimestamp.Time
		}
		byObject[key] = a
	}

	reasons := map[string]string{}
	for key, a := range byObject {
		if reason := a.lastingReason(time.Now()); reason != "" {
			reasons[key] = reason
		}
	}
	return reasons, nil
}

// advise returns the advice for a failure. It recognizes the usual refusals by the wording of Scaleway's SDK.
func (d duty[T]) advise(o metav1.ObjectMeta, reason string) advice.Advice {
	iam := advice.Bastide("iam", advice.Env, d.addOn)

	switch {
	case strings.Contains(reason, "insufficient permissions"):
		return advice.Run(iam.With(advice.Pipe, "sh"), "grants the controller's API key the permissions that it needs")
	case strings.Contains(reason, "denied authentication"):
		return advice.Sayf("run `%s`, then `%s`", iam.With("--new-key", advice.Pipe, "sh"), advice.Up())
	case strings.Contains(reason, "quota exceeded"):
		return advice.Sayf("ask Scaleway for a higher quota, or delete what `%s` lists as unused",
			advice.Bastide("doctor", advice.Env))
	}

	describe := advice.Kubectl("describe", strings.ToLower(d.kind), o.Name)
	if o.Namespace != "" {
		describe = describe.With("--namespace", o.Namespace)
	}
	return advice.Sayf("fix the reported error, and the controller will retry; `%s` shows all attempts", describe)
}
