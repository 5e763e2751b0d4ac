package addons

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/secretref"
)

// Kubernetes restarts no pod when a Secret or a ConfigMap changes. So a plan that changes one names the workloads that
// read it, also those of no add-on. Any other plan lists no workloads.

// observeStale finds, for each step, the workloads that have read data which the step changes.
func (l *Layer) observeStale(
	ctx context.Context, api *kube.Client, all []addOn, sights [][]seen, live plan.Live,
) map[string]plan.Stake {
	out := map[string]plan.Stake{}
	for i, a := range all {
		changes := objectChanges{}
		for j, s := range sights[i] {
			if a.application || !isPlainConfigMap(a.objects[j]) { // the built-in add-ons restart their pods themselves
				changes.add(a.objects[j], s.changes)
			}
			if a.application && s.listed && !s.exists { // it was deleted, and may come back with other data
				changes.add(a.objects[j], []change{{Line: plan.Line{Field: plan.Field{Path: "data"}}}})
			}
		}
		out[blueprint.ID(blueprint.KindAddOn, a.name)] = plan.Stake{Stale: changes.stale(ctx, api)}
	}
	if l.NewPasswords != nil {
		for step, names := range l.NewPasswords(live) {
			out[step] = plan.Stake{Stale: l.changesBy(names).stale(ctx, api)}
		}
	}
	return out
}

// withStale returns the stakes of the earlier layers, with what this one has found.
func withStale(earlier, found map[string]plan.Stake) map[string]plan.Stake {
	all := map[string]plan.Stake{}
	maps.Copy(all, earlier)
	for step, s := range found {
		stake := all[step]
		stake.Stale = s.Stale
		stake.Grant = cmp.Or(s.Grant, stake.Grant)
		all[step] = stake
	}
	return all
}

// changesBy foresees what new values of some secrets will change in the add-ons.
func (l *Layer) changesBy(names []string) objectChanges {
	// The plan has read the same files, and has reported their mistakes.
	before, _ := readFilled(l.Estate, profile.Facts{})
	after, _ := readFilled(secretref.UsesOf(l.Estate).OtherFor(l.Estate, names), profile.Facts{})
	old := map[object.Ref]*kube.Object{}
	for _, a := range before {
		for _, o := range a.objects {
			old[object.RefOf(o)] = o
		}
	}
	changes := objectChanges{}
	for _, a := range after {
		for _, o := range a.objects {
			if have := old[object.RefOf(o)]; have != nil {
				changes.add(o, compare(have, o))
			}
		}
	}
	return changes
}

// objectChanges has the changes of objects by their keys.
type objectChanges map[object.Ref]objectChange

type objectChange struct {
	changes []change
	plain   bool // it is a ConfigMap without a secret
}

func isPlainConfigMap(o *kube.Object) bool {
	return o.GetKind() == "ConfigMap" && o.GetAnnotations()[secretFields] == ""
}

// add notes the changes of an object.
func (c objectChanges) add(o *kube.Object, changes []change) {
	if len(changes) > 0 {
		c[object.RefOf(o).Key()] = objectChange{changes, isPlainConfigMap(o)}
	}
}

// keptBy names the old data that a pod would keep, or returns "". A mounted ConfigMap does not count, because
// Kubernetes updates its files.
func (c objectChanges) keptBy(namespace string, pod core.PodSpec) string {
	isPlain := func(in podInput) bool { return c[object.Ref{Kind: in.kind, Namespace: namespace, Name: in.name}].plain }
	for _, in := range inputsOf(pod) {
		if c.touch(namespace, in) && !isPlain(in) {
			return "secret"
		}
	}
	for _, in := range fixedInputsOf(pod) {
		if c.touch(namespace, in) {
			return "ConfigMap " + in.name
		}
	}
	return ""
}

// touch reports whether the data that a pod reads changes.
func (c objectChanges) touch(namespace string, in podInput) bool {
	return slices.ContainsFunc(c[object.Ref{Kind: in.kind, Namespace: namespace, Name: in.name}].changes,
		func(c change) bool {
			field := strings.Replace(c.Field.Path, "binaryData", "data", 1)
			key, isData := strings.CutPrefix(field, "data.")
			return field == "data" || (isData && (in.key == "" || in.key == key))
		})
}

// podOwner is what Deployments, StatefulSets and DaemonSets have in common.
type podOwner struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Template       core.PodTemplateSpec         `json:"template"`
		UpdateStrategy apps.DaemonSetUpdateStrategy `json:"updateStrategy"`
	} `json:"spec"`
}

// stale has a line for each workload that reads changing data, unless the changes replace its pods too.
func (c objectChanges) stale(ctx context.Context, api *kube.Client) (lines []string) {
	namespaces := sets.New[string]()
	for r := range c {
		if c.touch(r.Namespace, podInput{kind: r.Kind, name: r.Name}) {
			namespaces.Insert(r.Namespace)
		}
	}
	for namespace := range namespaces {
		for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet"} {
			lines = append(lines, c.staleOf(ctx, api, namespace, kind)...)
		}
	}
	return lines
}

func (c objectChanges) staleOf(ctx context.Context, api *kube.Client, namespace, kind string) (lines []string) {
	all, err := api.ListAs[podOwner](ctx, kube.OfKind("apps/v1", kind).In(namespace))
	if err != nil {
		return []string{fmt.Sprintf("a %s in %s may keep old data; they could not be listed: %s",
			kind, namespace, kube.Why(err))}
	}
	for _, w := range all {
		r := object.NewRef("apps/v1", kind, namespace, w.Name)
		switch old := c.keptBy(namespace, w.Spec.Template.Spec); {
		case w.Name == estate.MaintainPod: // it reads its Secret again in each round
		case old == "":
		case w.Spec.UpdateStrategy.Type == apps.OnDeleteDaemonSetStrategyType:
			lines = append(lines, r.String()+" has read the old "+old+"; after up, delete its pods one at a time")
		case !replacesPods(c[r.Key()].changes):
			lines = append(lines, advice.Sayf("%s has read the old %s; after up, run `%s`", r, old,
				advice.Kubectl("rollout", "restart").With(object.Address(r)...).With(r.Name)).Text)
		}
	}
	return lines
}
