package addons

import (
	"context"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// An object that has left an application stays in its inventory while something uses it, or works in it. A later up
// deletes it. Rights do not wait, and nor does anything of a built-in add-on.

// usage finds out what still uses the objects that leave the file.
type usage struct {
	api     *kube.Client
	wanted  map[ref]*kube.Object // the objects of the file, by their keys
	leaving map[ref]bool         // those of all add-ons that have left it
	users   map[string][]user    // by namespace, once it has been read
}

// user is a pod, a workload that will start pods, or an object that names Secrets.
type user struct {
	ref     // the workload, or the pod if it has none
	pod     core.PodSpec
	working bool // it is a Job or a bare pod whose program runs
}

func newUsage(api *kube.Client, all []addOn, known inventories) *usage {
	u := &usage{api: api, wanted: map[ref]*kube.Object{}, leaving: map[ref]bool{}, users: map[string][]user{}}
	for _, a := range all {
		for _, o := range a.everything() {
			u.wanted[refOf(o).key()] = o
		}
	}
	for name := range known {
		for _, r := range known.left(name, all) {
			u.leaving[r.key()] = true
		}
	}
	return u
}

// heldBy says why an object cannot be deleted yet, and what the user can do. It is empty if it can.
func (u *usage) heldBy(ctx context.Context, r ref) (string, error) {
	if r.custom() || !slices.Contains([]string{"ConfigMap", "Secret", "PriorityClass", "RuntimeClass", "Job"}, r.Kind) {
		return "", nil
	}
	users, err := u.usersIn(ctx, r.Namespace)
	if err != nil {
		return "", err
	}
	for _, one := range users {
		switch {
		case one.key() == r.key() && one.working:
			return advice.Sayf("it still runs; to stop it, run `%s`", deletion(r)).Text, nil
		case !uses(one.pod, r) || u.letsGo(one, r):
		case one.working:
			return advice.Sayf("%s still uses it; to stop that, run `%s`", one.ref, deletion(one.ref)).Text, nil
		default:
			return one.String() + " still uses it", nil
		}
	}
	return "", nil
}

func deletion(r ref) advice.Command { return advice.Kubectl("delete").With(address(r)...).With(r.Name) }

// letsGo reports whether this run ends a use. The rollout of a workload is over before anything is deleted.
func (u *usage) letsGo(one user, r ref) bool {
	if one.working {
		return false
	}
	wanted, inFile := u.wanted[one.key()]
	if !inFile {
		return u.leaving[one.key()]
	}
	return !uses(needsOf(wanted), r) && !updatesOnDelete(wanted)
}

func updatesOnDelete(workload *kube.Object) bool {
	return textAt(workload, "spec", "updateStrategy", "type") == string(apps.OnDeleteDaemonSetStrategyType)
}

func uses(pod core.PodSpec, r ref) bool {
	switch r.Kind {
	case "PriorityClass":
		return pod.PriorityClassName == r.Name
	case "ServiceAccount":
		return pod.ServiceAccountName == r.Name
	case "RuntimeClass":
		return pod.RuntimeClassName != nil && *pod.RuntimeClassName == r.Name
	}
	pulls := r.Kind == "Secret" && slices.Contains(pod.ImagePullSecrets, core.LocalObjectReference{Name: r.Name})
	return pulls || slices.ContainsFunc(inputsOf(pod), func(in podInput) bool {
		return in.kind == r.Kind && in.name == r.Name
	})
}

// needsOf returns the pod of a workload. The Secrets of an Ingress or a ServiceAccount count as those of a pod.
func needsOf(o *kube.Object) core.PodSpec {
	template, _ := podOf(o)
	for field, path := range map[string][]string{"name": {"imagePullSecrets"}, "secretName": {"spec", "tls"}} {
		entries, _, _ := unstructured.NestedSlice(o.Object, path...)
		for _, entry := range entries {
			fields, _ := entry.(map[string]any)
			name, _ := fields[field].(string)
			template.Spec.ImagePullSecrets = append(template.Spec.ImagePullSecrets, core.LocalObjectReference{Name: name})
		}
	}
	return template.Spec
}

// accountNotes names the workloads whose ServiceAccount leaves. It does not wait for them, because it gives rights.
func (u *usage) accountNotes(ctx context.Context, leaving []ref) (notes []string) {
	for _, r := range leaving {
		if r.Kind != "ServiceAccount" || r.custom() {
			continue
		}
		users, err := u.usersIn(ctx, r.Namespace)
		if err != nil {
			return []string{"could not find out who uses " + r.String() + ": " + kube.Why(err)}
		}
		for _, one := range users {
			if uses(one.pod, r) && !u.letsGo(one, r) {
				notes = append(notes, one.String()+" still uses "+r.String()+", and can start no pod without it")
			}
		}
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

var userKinds = []struct{ root, apiVersion, name, resource string }{
	{"/apis/", "apps/v1", "Deployment", "deployments"},
	{"/apis/", "apps/v1", "StatefulSet", "statefulsets"},
	{"/apis/", "apps/v1", "DaemonSet", "daemonsets"},
	{"/apis/", "batch/v1", "CronJob", "cronjobs"},
	{"/apis/", "batch/v1", "Job", "jobs"},
	{"/apis/", "networking.k8s.io/v1", "Ingress", "ingresses"},
	{"/api/", "v1", "ServiceAccount", "serviceaccounts"},
}

// usersIn reads those of a namespace, or of the whole cluster.
func (u *usage) usersIn(ctx context.Context, namespace string) ([]user, error) {
	if users, read := u.users[namespace]; read {
		return users, nil
	}
	scope := "/"
	if namespace != "" {
		scope = "/namespaces/" + namespace + "/"
	}

	pods, err := kube.List[core.Pod](ctx, u.api, "/api/v1"+scope+"pods", nil)
	if err != nil {
		return nil, err
	}
	var users []user
	for _, p := range pods {
		if p.DeletionTimestamp == nil && !kube.Finished(p) {
			users = append(users, user{controllerOf(p), p.Spec, p.Spec.RestartPolicy != core.RestartPolicyAlways && works(p)})
		}
	}

	for _, kind := range userKinds {
		all, err := kube.List[map[string]any](ctx, u.api, kind.root+kind.apiVersion+scope+kind.resource, nil)
		if err != nil {
			return nil, err
		}
		for _, fields := range all {
			o := &kube.Object{Object: fields}
			o.SetAPIVersion(kind.apiVersion)
			o.SetKind(kind.name)
			if done, _ := ended(o); !done && o.GetDeletionTimestamp() == nil {
				users = append(users, user{refOf(o), needsOf(o), halfDone(o)})
			}
		}
	}
	u.users[namespace] = users
	return users, nil
}

// works reports whether a program of a pod runs. One that cannot start, or keeps failing, does no work.
func works(p core.Pod) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(slices.Concat(p.Status.InitContainerStatuses,
		p.Status.ContainerStatuses), func(c core.ContainerStatus) bool { return c.State.Running != nil })
}

// controllerOf names the Deployment of a ReplicaSet without reading that.
func controllerOf(p core.Pod) ref {
	owner := metav1.GetControllerOfNoCopy(&p)
	if owner == nil {
		return ref{"v1", "Pod", p.Namespace, p.Name}
	}
	if name, is := strings.CutSuffix(owner.Name, "-"+p.Labels[apps.DefaultDeploymentUniqueLabelKey]); is {
		return ref{"apps/v1", "Deployment", p.Namespace, name}
	}
	return ref{owner.APIVersion, owner.Kind, p.Namespace, owner.Name}
}
