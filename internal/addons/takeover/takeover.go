// Package takeover keeps a cluster from getting a second network plug-in, cloud controller or storage driver, and takes
// over a Cilium that already runs.
package takeover

import (
	"context"
	"slices"
	"strconv"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// program is something of which a cluster can have only one.
type program struct {
	title, field string
	runsIn       func(core.PodSpec) bool
}

var programs = map[string]program{
	estate.CiliumName:          {"network plug-in", "addons.cilium", configuresCNI},
	estate.CloudControllerName: {"cloud controller", "addons.cloudController", hasImage("scaleway-cloud-controller-manager")},
	estate.StorageName:         {"storage driver", "addons.storage", hasImage("scaleway-csi")},
}

func configuresCNI(pod core.PodSpec) bool {
	return slices.ContainsFunc(pod.Volumes, func(v core.Volume) bool {
		return v.HostPath != nil && strings.HasPrefix(v.HostPath.Path, "/etc/cni")
	})
}

func hasImage(name string) func(core.PodSpec) bool {
	return func(pod core.PodSpec) bool {
		return slices.ContainsFunc(pod.Containers, func(c core.Container) bool { return strings.Contains(c.Image, name) })
	}
}

// workload has what Deployments, DaemonSets and StatefulSets share.
type workload struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Replicas *int32               `json:"replicas"`
		Template core.PodTemplateSpec `json:"template"`
	} `json:"spec"`
	ref object.Ref
}

// AddOn is a built-in add-on that has no inventory in the cluster yet.
type AddOn struct {
	Estate  *estate.Estate
	Name    string
	Objects []*kube.Object
	InFile  []*kube.Object // the objects of all add-ons
}

// RefuseSecond refuses to install the add-on beside another program that does its work.
func (a AddOn) RefuseSecond(ctx context.Context, api *kube.Client) error {
	p, single := programs[a.Name]
	if !single {
		return nil
	}
	running, err := listRunning(ctx, api, p)
	if err != nil {
		return err
	}

	own := object.KeysOf(object.RefsOf(a.Objects))
	inFile := object.KeysOf(object.RefsOf(a.InFile))
	if a.Name == estate.CiliumName && slices.ContainsFunc(running, func(w workload) bool { return own[w.ref.Key()] }) {
		return nil // the others, such as Multus, already run beside it
	}
	others := slices.DeleteFunc(running, func(w workload) bool {
		leaves := w.Annotations[object.Managed] != "" && !inFile[w.ref.Key()]
		return own[w.ref.Key()] || leaves
	})
	if len(others) == 0 {
		return nil
	}
	return outcome.Refuse("the cluster already has a "+p.title+": "+others[0].ref.String(),
		"two would work against each other", a.handOver(p, others))
}

func listRunning(ctx context.Context, api *kube.Client, p program) (running []workload, _ error) {
	for _, kind := range []string{"DaemonSet", "Deployment", "StatefulSet"} {
		all, err := api.ListAs[workload](ctx, kube.NewResource("apps/v1", strings.ToLower(kind)+"s"))
		if err != nil {
			return nil, err
		}
		for _, w := range all {
			w.ref = object.NewRef("apps/v1", kind, w.Namespace, w.Name)
			if stopped := w.Spec.Replicas != nil && *w.Spec.Replicas == 0; !stopped && p.runsIn(w.Spec.Template.Spec) {
				running = append(running, w)
			}
		}
	}
	return running, nil
}

// handOver says how to replace the other program. Its prefix comes first, because nothing shows it after the deletion.
func (a AddOn) handOver(p program, others []workload) advice.Advice {
	keep := advice.Sayf("to keep it, set %s.enabled to false", p.field)
	if a.Name == estate.CiliumName {
		return advice.Sayf("%s; bastide takes over only a Cilium in kube-system", keep)
	}
	if have := BalancerPrefix(others[0].Spec.Template.Spec); a.Name == estate.CloudControllerName &&
		have != a.Estate.Addons.CloudController.Prefix {
		return advice.Sayf("%s; to replace it, first set %s.prefix to %s, which begins the names of its load balancers",
			keep, p.field, strconv.Quote(have))
	}

	remove := advice.Kubectl("delete", "--cascade=foreground", "--namespace", others[0].Namespace)
	for _, w := range others {
		if w.Namespace == others[0].Namespace {
			remove = remove.With(strings.ToLower(w.ref.Kind) + "/" + w.Name)
		}
	}
	return advice.Sayf("%s; to replace it, stop whatever installs it, and run `%s` just before up; "+
		"volumes and load balancers stay", keep, remove)
}

// BalancerPrefix returns the prefix with which a cloud controller names its load balancers.
func BalancerPrefix(pod core.PodSpec) string {
	for _, c := range pod.Containers {
		for _, v := range c.Env {
			if v.Name == "SCW_CCM_PREFIX" {
				return v.Value
			}
		}
	}
	return ""
}
