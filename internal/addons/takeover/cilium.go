package takeover

import (
	"context"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

var (
	agentRef  = object.NewRef("apps/v1", "DaemonSet", metav1.NamespaceSystem, "cilium")
	configRef = object.NewRef("v1", "ConfigMap", metav1.NamespaceSystem, cilium.ConfigName)
)

// Cilium is one that runs, and that bastide has not applied yet.
type Cilium struct {
	objects []*kube.Object
	dropped []string // its settings that the file lacks
	release string   // of Helm, if any
}

// RunningCilium returns nil if there is nothing to take over. It refuses a Cilium whose pods would lose their network.
func (a AddOn) RunningCilium(ctx context.Context, api *kube.Client) (*Cilium, error) {
	if a.Name != estate.CiliumName {
		return nil, nil
	}
	agent, err := api.Find(ctx, agentRef.Object())
	if err != nil || agent == nil || object.IsManaged(agent) {
		return nil, err
	}
	config, err := api.Find(ctx, configRef.Object())
	if err != nil {
		return nil, err
	}

	running := dataOf(config)
	rendered := map[string]string{}
	for _, o := range a.Objects {
		if object.RefOf(o) == configRef {
			rendered = dataOf(o)
		}
	}
	if err := a.refuseDifferent(agent, running, rendered); err != nil {
		return nil, err
	}

	c := &Cilium{objects: a.Objects, release: agent.GetAnnotations()[hooks.ReleaseAnnotation]}
	for _, key := range slices.Sorted(maps.Keys(running)) {
		if _, stays := rendered[key]; !stays {
			c.dropped = append(c.dropped, key)
		}
	}
	return c, nil
}

func dataOf(configMap *kube.Object) map[string]string {
	if configMap == nil {
		return nil
	}
	data, _, _ := unstructured.NestedStringMap(configMap.Object, "data") // a ConfigMap has only texts there
	return data
}

func (a AddOn) refuseDifferent(agent *kube.Object, running, rendered map[string]string) error {
	if mark := gitOpsMark(agent); mark != "" {
		return outcome.Refuse("Argo CD or Flux manages the cluster's Cilium", "it would undo bastide's changes",
			"make it forget Cilium without deleting it, and remove "+mark+" from "+agentRef.String())
	}

	var changes []string
	if version := versionOf(agent); version != "" && version != strings.TrimPrefix(a.Estate.Addons.Cilium.Version, "v") {
		changes = append(changes, "version: "+version)
	}
	if values := cilium.ValuesToKeep(running, rendered); values != "" {
		changes = append(changes, "values: "+values)
	}
	if len(changes) == 0 {
		return nil
	}
	return outcome.Refuse("the cluster's Cilium differs from the file",
		"changing that during the takeover could cut off the running pods",
		"write `cilium: {"+strings.Join(changes, ", ")+"}` under addons; "+
			"if bastide refuses those values, change the running Cilium first, or disable the add-on")
}

// gitOpsMark returns the label or annotation by which Argo CD or Flux knows an object, if any.
func gitOpsMark(o *kube.Object) string {
	for _, key := range []string{"argocd.argoproj.io/tracking-id", "argocd.argoproj.io/instance",
		"app.kubernetes.io/instance", "helm.toolkit.fluxcd.io/name", "kustomize.toolkit.fluxcd.io/name"} {
		ofHelm := key == "app.kubernetes.io/instance" && !argo.MayHaveApplied(o)
		if !ofHelm && o.GetLabels()[key]+o.GetAnnotations()[key] != "" {
			return key
		}
	}
	return ""
}

// versionOf is empty for an image that names none.
func versionOf(agent *kube.Object) string {
	containers, _, _ := unstructured.NestedSlice(agent.Object, "spec", "template", "spec", "containers")
	for _, c := range containers {
		fields, _ := c.(map[string]any)
		image, _ := fields["image"].(string)
		if _, tag, is := strings.Cut(image, "/cilium:v"); is {
			tag, _, _ = strings.Cut(tag, "@")
			return tag
		}
	}
	return ""
}

// Notes are the lines of the plan.
func (c *Cilium) Notes() []string {
	notes := []string{"takes over the running Cilium: its objects lose the fields that the file lacks, and its pods " +
		"restart, a few at a time"}
	if len(c.dropped) > 0 {
		notes = append(notes, "these settings of "+cilium.ConfigName+" go: "+strings.Join(c.dropped, ", "))
	}
	if c.release != "" {
		forget := advice.Kubectl("delete", "secrets", "--namespace", metav1.NamespaceSystem, "--selector",
			"owner=helm,name="+c.release)
		notes = append(notes, advice.Sayf("helm uninstall would delete it, so afterwards run `%s`", forget).Text)
	}
	return notes
}

// Inherit makes bastide the manager of the fields that the installer has set. It changes no value, and can be repeated.
func (c *Cilium) Inherit(ctx context.Context, api *kube.Client) error {
	return object.Each(ctx, c.objects, func(ctx context.Context, o *kube.Object) error {
		have, err := api.Find(ctx, o)
		if err != nil || have == nil {
			return err
		}
		return api.Inherit(ctx, have)
	})
}
