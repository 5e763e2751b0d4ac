package addons

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	kubejson "k8s.io/apimachinery/pkg/util/json"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// An object that has left an application stays in its inventory while something uses it, or works in it. A later up
// deletes it. Rights do not wait, and nor does anything of a built-in add-on.

// usage finds out what still uses the objects that leave the file.
type usage struct {
	api     *kube.Client
	wanted  map[object.Ref]*kube.Object // the objects that the run has yet to apply, by their keys
	leaving map[object.Ref]bool         // those of all add-ons that it deletes
	users   map[string][]user           // by namespace, once it has been read
	// the custom resources of the file; the cluster has too many kinds to read them all
	custom []user
}

// user is a pod, a workload that will start pods, or another object that names others.
type user struct {
	object.Ref              // the workload, or the pod if it has none
	have       *kube.Object // that object, if it has been read
	needs      references
	working    bool // it is a Job or a bare pod whose program runs
}

// presentUsage judges by what the cluster has. Another add-on may never get to apply its part of the file.
func (l *Layer) presentUsage(api *kube.Client, own string, all []addOn, known inventories) *usage {
	u := &usage{api: api, wanted: map[object.Ref]*kube.Object{}, leaving: map[object.Ref]bool{},
		users: map[string][]user{}}
	for _, a := range all {
		for _, o := range a.everything() {
			if object.RefOf(o).Custom() {
				u.custom = append(u.custom, user{Ref: object.RefOf(o), needs: referencesOf(o)})
			}
		}
	}
	for name, has := range known {
		for _, r := range known.left(name, all) {
			u.leaving[r.Key()] = name == own || (l.prunes(name) && has.heldAt == "")
		}
	}
	return u
}

// expectedUsage is the usage after the file has been applied.
func (l *Layer) expectedUsage(api *kube.Client, own string, all []addOn, known inventories) *usage {
	u := l.presentUsage(api, own, all, known)
	for _, a := range all {
		for _, o := range a.everything() {
			u.wanted[object.RefOf(o).Key()] = o
		}
	}
	return u
}

// reasonToWait says why an object cannot be deleted yet, and what the user can do. It is empty if it can.
func (u *usage) reasonToWait(ctx context.Context, r object.Ref) (string, error) {
	if r.Custom() || !slices.Contains([]string{"ConfigMap", "Secret", "PriorityClass", "RuntimeClass", "Job"}, r.Kind) {
		return "", nil
	}
	users, err := u.usersIn(ctx, r.Namespace)
	if err != nil {
		return "", err
	}
	for _, one := range users {
		switch {
		case one.Key() == r.Key() && one.working:
			return advice.Sayf("it still runs; to stop it, run `%s`", deletion(r)).Text, nil
		case !one.needs.has(r) || u.letsGo(one, r):
		case one.working:
			return advice.Sayf("%s still uses it; to stop that, run `%s`", one.Ref, deletion(one.Ref)).Text, nil
		default:
			return one.String() + " still uses it", nil
		}
	}
	return "", nil
}

func deletion(r object.Ref) advice.Command {
	return advice.Kubectl("delete").With(object.Address(r)...).With(r.Name)
}

// letsGo reports whether this run ends a use, by deleting the user or by replacing its pods.
func (u *usage) letsGo(one user, r object.Ref) bool {
	if one.working || one.have == nil {
		return false
	}
	wanted, inFile := u.wanted[one.Key()]
	if !inFile {
		return u.leaving[one.Key()] && object.IsDeletable(one.have) &&
			object.ReasonToKeep(one.have)+otherOwner(one.have) == ""
	}
	rollsOut := !applied.Already(one.have, marked(wanted, one.have)) || lacks(one.have) != ""
	return rollsOut && !referencesOf(wanted).has(r) && !keepsOldPods(wanted)
}

func keepsOldPods(workload *kube.Object) bool {
	partition, _, _ := unstructured.NestedInt64(workload.Object, "spec", "updateStrategy", "rollingUpdate", "partition")
	return partition > 0 || updatesOnDelete(workload)
}

func updatesOnDelete(workload *kube.Object) bool {
	return object.Text(workload, "spec", "updateStrategy", "type") == string(apps.OnDeleteDaemonSetStrategyType)
}

// accountNotes names the workloads whose ServiceAccount leaves. It does not wait for them, because it gives rights.
func (u *usage) accountNotes(ctx context.Context, leaving []object.Ref) (notes []string) {
	for _, r := range leaving {
		if r.Kind != "ServiceAccount" || r.Custom() {
			continue
		}
		users, err := u.usersIn(ctx, r.Namespace)
		if err != nil {
			return []string{"could not find out who uses " + r.String() + ": " + kube.Why(err)}
		}
		for _, one := range users {
			if one.needs.has(r) && !u.letsGo(one, r) {
				notes = append(notes, one.String()+" still uses "+r.String()+", and can start no pod without it")
			}
		}
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

var userKinds = []struct{ apiVersion, name string }{
	{"apps/v1", "Deployment"}, {"apps/v1", "StatefulSet"}, {"apps/v1", "DaemonSet"}, {"batch/v1", "CronJob"},
	{"batch/v1", "Job"}, {"networking.k8s.io/v1", "Ingress"}, {"v1", "ServiceAccount"},
}

// usersIn reads those of a namespace, or of the whole cluster.
func (u *usage) usersIn(ctx context.Context, namespace string) ([]user, error) {
	if users, read := u.users[namespace]; read {
		return users, nil
	}

	var objects []user
	live := map[object.Ref]*kube.Object{}
	for _, kind := range userKinds {
		all, err := u.api.ListAs[json.RawMessage](ctx, kube.OfKind(kind.apiVersion, kind.name).In(namespace))
		if err != nil {
			return nil, err
		}
		for _, item := range all {
			o := &kube.Object{}
			if err := kubejson.Unmarshal(item, &o.Object); err != nil { // which keeps integers
				return nil, err
			}
			o.SetAPIVersion(kind.apiVersion)
			o.SetKind(kind.name)
			if done, _ := hooks.Ended(o); !done && o.GetDeletionTimestamp() == nil {
				live[object.RefOf(o).Key()] = o
				objects = append(objects, user{object.RefOf(o), o, referencesOf(o), halfDone(o)})
			}
		}
	}

	pods, err := u.podsIn(ctx, namespace, live)
	if err != nil {
		return nil, err
	}
	u.users[namespace] = slices.Concat(pods, objects, u.custom)
	return u.users[namespace], nil
}

func (u *usage) podsIn(ctx context.Context, namespace string, workloads map[object.Ref]*kube.Object) ([]user, error) {
	pods, err := u.api.List[core.Pod](ctx, kube.In(namespace))
	if err != nil {
		return nil, err
	}
	var users []user
	for _, p := range pods {
		if p.DeletionTimestamp != nil || kube.Finished(p) {
			continue
		}
		p.APIVersion, p.Kind = "v1", "Pod"
		p.Spec.PriorityClassName = "" // it has its priority, and its successor would get a default class again
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&p)
		if err != nil {
			return nil, err
		}

		pod := &kube.Object{Object: fields}
		one := user{Ref: controllerOf(p), have: pod, needs: referencesOf(pod),
			working: p.Spec.RestartPolicy != core.RestartPolicyAlways && works(p)}
		if one.Kind != "Pod" {
			one.have = workloads[one.Key()]
		}
		users = append(users, one)
	}
	return users, nil
}

// works reports whether a program of a pod runs. One that cannot start, or keeps failing, does no work.
func works(p core.Pod) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(slices.Concat(p.Status.InitContainerStatuses,
		p.Status.ContainerStatuses), func(c core.ContainerStatus) bool { return c.State.Running != nil })
}

// controllerOf names the Deployment of a ReplicaSet without reading that.
func controllerOf(p core.Pod) object.Ref {
	owner := metav1.GetControllerOfNoCopy(&p)
	if owner == nil {
		return object.NewRef("v1", "Pod", p.Namespace, p.Name)
	}
	if name, is := strings.CutSuffix(owner.Name, "-"+p.Labels[apps.DefaultDeploymentUniqueLabelKey]); is {
		return object.NewRef("apps/v1", "Deployment", p.Namespace, name)
	}
	return object.NewRef(owner.APIVersion, owner.Kind, p.Namespace, owner.Name)
}
