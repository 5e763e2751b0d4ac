package addons

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/kube/reclaim"
)

const (
	forPolicy = time.Minute     // how long the cluster may take to accept the policy
	forVacate = 5 * time.Minute // how long a program may take to delete what it created
)

// unfinished is an add-on while destroy runs. If destroy did not end, up deletes it, as every
// add-on that is not in the file.
const unfinished = "unfinished-destroy"

// noMore keeps Argo CD and other controllers from creating again what destroy deletes.
const noMore = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-destroy}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [services, persistentvolumeclaims]}]
  matchConditions: [{name: controllers, expression: "request.userInfo.username.startsWith('system:')"}]
  validations:
    - expression: request.resource.resource == 'services' && object.spec.type != 'LoadBalancer'
      message: bastide destroy deletes this cluster; to keep it, run bastide up
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-destroy}
spec: {policyName: bastide-destroy, validationActions: [Deny]}
`

// Vacate lets Scaleway's programs in the cluster delete what they created: load balancers and, if
// data is true, volumes. The error says what they did not delete.
func (l *Layer) Vacate(ctx context.Context, step string, data bool, last LastSnapshot) error {
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()
	objects, err := kube.Decode([]byte(noMore))
	if err != nil {
		return err
	}
	record, err := nextDestroyRecord(ctx, api, last)
	if err != nil {
		return err
	}
	policy := addOn{name: unfinished, objects: append(objects, record)}
	r := rollout{Layer: l, api: api, step: step, addOn: policy, all: []addOn{policy}}
	accepting, cancel := context.WithTimeout(ctx, forPolicy)
	defer cancel()
	if err = r.run(accepting); err == nil {
		err = enforced(accepting, api)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("the Kubernetes API did not accept a policy within %s", forPolicy)
	} else if err != nil {
		return err
	}
	if err := r.vacate(ctx, "the cloud controller", "scaleway-cloud-controller-manager", "Service",
		r.deleteServices); err != nil || !data {
		return err
	}
	return r.vacate(ctx, "the storage driver", "scaleway-csi", "PersistentVolume", r.deleteClaims)
}

// enforced waits until controllers can create no more claims. Each API server reads new policies once a
// second, so it has to refuse for longer than that.
func enforced(ctx context.Context, api *kube.Client) error {
	type m = map[string]any
	claim := m{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": m{"name": unfinished},
		"spec": m{"accessModes": []string{"ReadWriteOnce"}, "resources": m{"requests": m{"storage": "1Gi"}}}}
	refused := 0
	return wait.PollUntilContextCancel(ctx, time.Second/2, true, func(ctx context.Context) (bool, error) {
		refused++
		if !kube.Refused(api.Could(ctx, "system:"+unfinished, kube.PersistentVolumeClaims.In("default").Path(),
			claim)) {
			refused = 0
		}
		return refused > 3, nil
	})
}

// vacate repeats a deletion until a program has done its part. The deletion returns what is left.
// The program reports its failures as events about objects of a kind.
func (r *rollout) vacate(
	ctx context.Context, who, image, kind string, again func(context.Context) ([]string, error),
) error {
	if on, err := runs(ctx, r.api, image); err != nil || !on {
		return err
	}
	var left string
	var last error
	err := wait.PollUntilContextTimeout(ctx, time.Second, forVacate, true, func(ctx context.Context) (bool, error) {
		now, err := again(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		if last = err; err != nil {
			r.Step(r.step, err.Error())
			return false, nil
		}
		if len(now) == 0 {
			return true, nil
		}
		left = strings.Join(now, ", ")
		if warning := reason.Warning(ctx, r.api, reason.About{Kind: kind}); warning != "" {
			left += "; the last warning about a " + kind + " is " + warning
		}
		r.Step(r.step, fmt.Sprintf("waiting for %s to delete what it created for %s", who, left))
		return false, nil
	})
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case last != nil:
		return last
	case err != nil:
		return fmt.Errorf("within %s, %s did not delete what it created for %s", forVacate, who, left)
	}
	return nil
}

func (r *rollout) deleteServices(ctx context.Context) (left []string, err error) {
	all, err := ListServices(ctx, r.api)
	for _, s := range all {
		left = append(left, s.String())
		if err := r.api.Delete(ctx, kube.Services.In(s.Namespace).Named(s.Name)); err != nil {
			return left, err
		}
	}
	return left, err
}

// deleteClaims deletes claims, and the pods that use them: Kubernetes keeps a claim as long as a
// pod uses it.
func (r *rollout) deleteClaims(ctx context.Context) (left []string, err error) {
	if err := changeWaiting(ctx, r.api, reclaim.Waiting.EndHold); err != nil {
		return nil, err
	}

	all, err := ListVolumes(ctx, r.api)
	if err != nil {
		return nil, err
	}
	claims := map[string][]string{} // by namespace
	for _, v := range all {
		if v.Goes {
			left = append(left, v.Namespace+"/"+v.Claim)
			claims[v.Namespace] = append(claims[v.Namespace], v.Claim)
		}
	}
	for namespace, names := range claims {
		for _, name := range names {
			if err := r.api.Delete(ctx, kube.PersistentVolumeClaims.In(namespace).Named(name)); err != nil {
				return left, err
			}
		}
		pods, err := r.api.List[core.Pod](ctx, kube.In(namespace))
		if err != nil {
			return left, err
		}
		for _, p := range pods {
			if p.DeletionTimestamp == nil && slices.ContainsFunc(kube.ClaimsOf(&p), func(name string) bool {
				return slices.Contains(names, name)
			}) {
				if err := r.api.Delete(ctx, kube.Pods.In(namespace).Named(p.Name)); err != nil {
					return left, err
				}
			}
		}
	}
	return left, nil
}
