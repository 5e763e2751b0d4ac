// Package takeover keeps a cluster from getting a second network plug-in, cloud controller or storage driver, and takes
// over a Cilium that already runs.
package takeover

import (
	"context"
	"slices"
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
	estate.CloudControllerName: {"cloud controller", "addons.cloudController", hasImage("scaleway-cloud-controller")},
	estate.StorageName:         {"storage driver", "addons.storage", hasImage("scaleway-csi")},
}

// chained are the programs that work together with a network plug-in.
var chained = []string{"multus", "istio/install-cni", "linkerd/cni-plugin", "whereabouts"}

func configuresCNI(pod core.PodSpec) bool {
	if slices.ContainsFunc(chained, func(image string) bool { return hasImage(image)(pod) }) {
		return false
	}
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
		return nil // the others already run beside it
	}
	others := slices.DeleteFunc(running, func(w workload) bool {
		leaves := w.Annotations[object.Managed] != "" && !inFile[w.ref.Key()]
		return own[w.ref.Key()] || leaves
	})
	if len(others) == 0 {
		return nil
	}
	do, err := a.handOver(ctx, api, p, others)
	if err != nil {
		return err
	}
	return outcome.Refuse("the cluster already has a "+p.title+": "+others[0].ref.String(),
		"two would work against each other", advice.Sayf("to keep it, set %s.enabled to false; %s", p.field, do))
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
