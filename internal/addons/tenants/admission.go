package tenants

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// forAnswer is how long a policy or a quota may take to come into force.
const forAnswer = 2 * time.Minute

// Applier changes the objects of one add-on. A failure is the end of a message, such as "was not applied".
type Applier interface {
	PutOnce(context.Context, *kube.Object) error
	CreateMissing(context.Context, []*kube.Object) error
	Insist(ctx context.Context, o *kube.Object, failure string, limit time.Duration, try func(context.Context) error) error
	ApplyWithRetries(ctx context.Context, o *kube.Object, failure string, change func(context.Context) error) error
}

// Rollout has the steps of an add-on's rollout that concern tenants. For most add-ons they do nothing.
type Rollout struct {
	Applier
	API     *kube.Client
	Estate  *estate.Estate
	AddOn   string
	Objects []*kube.Object
}

// AwaitAdmission waits until the policy for tenants' pods is in force, which shows when a dry run of a Job with
// hostPID is refused. The API server loads a new policy about a second late, and the next add-on may create a
// tenant's pods.
func (r Rollout) AwaitAdmission(ctx context.Context) error {
	t := r.Estate.Tenants
	if r.AddOn != estate.TenantsName || t == nil || len(t.Namespaces) == 0 {
		return nil
	}
	return r.awaitAdmissionIn(ctx, t.Namespaces[0].Name)
}

func (r Rollout) awaitAdmissionIn(ctx context.Context, namespace string) error {
	probe, err := kube.Decode([]byte(`{apiVersion: batch/v1, kind: Job, metadata: {name: bastide-probe},
  spec: {template: {spec: {hostPID: true, restartPolicy: Never, containers: [{name: probe, image: none}]}}}}`))
	if err != nil {
		return err
	}
	probe[0].SetNamespace(namespace)
	return r.awaitRefusal(ctx, podPolicy, probe[0])
}

// awaitRefusal waits until a policy is in force, which shows when a dry run of an object is refused.
func (r Rollout) awaitRefusal(ctx context.Context, policy object.Ref, probe *kube.Object) error {
	return r.Insist(ctx, policy.Object(), "is not in force", forAnswer, func(ctx context.Context) error {
		_, err := r.API.Apply(ctx, probe, kube.Applying{Try: true})
		switch {
		case err == nil:
			return errors.New("the API server still admits what it forbids")
		case kube.Refused(err): // also by another policy, or because the namespace is being deleted
			return nil
		}
		return err
	})
}

// answersInARow is how often a change must be seen, with a second between the attempts. Each API server loads new
// policies once a second, and a request reaches only one of them.
const answersInARow = 3

func awaitOnAllServers(
	ctx context.Context, a Applier, o *kube.Object, inForce func(context.Context) (bool, error),
) error {
	answers := 0
	return a.Insist(ctx, o, "is not in force", forAnswer, func(ctx context.Context) error {
		switch seen, err := inForce(ctx); {
		case err != nil:
			return err
		case seen:
			answers++
		default:
			answers = 0
		}
		if answers < answersInARow {
			return errors.New("the API servers are loading it")
		}
		return nil
	})
}

// AwaitProbe waits until a policy that limits a right is in force, which shows when it refuses the ConfigMap probe.
func AwaitProbe(ctx context.Context, a Applier, api *kube.Client, policy *kube.Object, probe string) error {
	configMap := object.NewRef("v1", "ConfigMap", "kube-system", probe).Object()
	return awaitOnAllServers(ctx, a, policy, func(ctx context.Context) (bool, error) {
		_, err := api.Apply(ctx, configMap, kube.Applying{Try: true})
		if err != nil && strings.Contains(kube.Why(err), "ValidatingAdmissionPolicy '"+policy.GetName()+"'") {
			return true, nil
		}
		return false, err
	})
}
