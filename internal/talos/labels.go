package talos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/labels"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// Kubernetes lets no worker change its own taints, and Talos sends labels and taints in one
// update, so a worker gets neither. bastide sets both, as an admin. Annotations of the Node name
// the keys of the file, as Talos does it: other labels stay, and Talos has nothing left to do.
// Control plane nodes are admins, so Talos does it there.

// foreign is a label or taint that bastide did not set and that differs from the file.
type foreign struct{ kind, key, have, want string }

type relabelling struct {
	node           core.Node
	labels, taints map[string]any // what a key is to be; nil takes it away
	owned          map[string]any // annotations
	foreign        []foreign
	tenantKeys     map[string][]string
}

func (c *Cluster) relabelling(k kube.Node) relabelling {
	r := relabelling{node: k.Object, labels: map[string]any{}, taints: map[string]any{}, owned: map[string]any{}}
	n, asked := c.Reach.Node(k.Name)
	if asked && c.Edge.Stranded(k) {
		r.labels[core.LabelNodeExcludeBalancers] = nil
	}
	rendered, known := c.renderer.Last(k.Name)
	if !asked || !known {
		return r
	}
	want := rendered.Labelling()
	r.tenantKeys = tenantKeys(c.estate, n)
	r.removeTenantLabel(want)
	if n.Role != estate.RoleWorker || n.Frozen {
		r.restoreTenantTaints(n)
		return r
	}
	taints := map[string]string{}
	for _, t := range k.Object.Spec.Taints { // a key may be there with several effects
		if taints[t.Key] == "" || taints[t.Key] != want.Taints[t.Key] {
			taints[t.Key] = config.Taint(estate.Taint{Value: t.Value, Effect: string(t.Effect)})
		}
	}
	maps.DeleteFunc(want.Taints, func(key, _ string) bool { // a patch can name a start-up taint
		return taints[key] == "" && estate.Taint{Key: key}.IsStartup()
	})
	maps.Copy(r.labels, r.compare(kindLabel, constants.AnnotationOwnedLabels, k.Object.Labels, want.Labels))
	r.taints = r.compare(kindTaint, constants.AnnotationOwnedTaints, taints, want.Taints)
	if !k.Silent && kube.Released(&k.Object) { // its server was started again, or a restore has brought the taint back
		r.taints[kube.ReleaseTaint.Key] = nil
	}
	return r
}

func (r *relabelling) compare(kind, annotation string, have, want map[string]string) map[string]any {
	var ours []string
	_ = json.Unmarshal([]byte(r.node.Annotations[annotation]), &ours) // none, if it is not a list
	out := map[string]any{}
	for _, key := range ours {
		if _, wanted := want[key]; !wanted && !strings.HasPrefix(key, constants.K8sExtensionPrefix) {
			out[key] = nil
		}
	}
	for _, key := range slices.Sorted(maps.Keys(want)) {
		old, there := have[key]
		if there && old != want[key] && !slices.Contains(ours, key) && !r.keepsApart(kind, key) {
			r.foreign = append(r.foreign, foreign{kind, key, old, want[key]})
			continue
		}
		ours = append(ours, key)
		if !there || old != want[key] {
			out[key] = want[key]
		}
	}
	ours = slices.DeleteFunc(ours, func(key string) bool { value, changes := out[key]; return changes && value == nil })
	slices.Sort(ours)
	if r.owned[annotation] = nil; len(ours) > 0 {
		text, _ := json.Marshal(slices.Compact(ours))
		r.owned[annotation] = string(text)
	}
	return out
}

// patch changes the Node to match the file, if it is still the one that was read. It is nil if
// nothing differs.
func (r relabelling) patch() map[string]any {
	if len(r.labels)+len(r.taints) == 0 {
		return nil
	}
	taints := []core.Taint{} // others' too: Kubernetes takes them as a whole
	for _, t := range r.node.Spec.Taints {
		if _, changes := r.taints[t.Key]; !changes {
			taints = append(taints, t)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.taints)) {
		if text, wanted := r.taints[key].(string); wanted {
			value, effect := labels.ParseTaint(text)
			taints = append(taints, core.Taint{Key: key, Value: value, Effect: core.TaintEffect(effect)})
		}
	}
	return map[string]any{
		"metadata": map[string]any{"resourceVersion": r.node.ResourceVersion, "labels": r.labels, "annotations": r.owned},
		"spec":     map[string]any{"taints": taints},
	}
}

func (c *Cluster) relabel(ctx context.Context, nodes []kube.Node) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, k := range nodes {
		if patch := c.relabelling(k).patch(); patch != nil {
			if err := c.Drainer.RetainVolumes(ctx, api, k.Name); err != nil { // a taint or a label can end pods
				return err
			}
			if err := api.Patch(ctx, kube.Nodes.Named(k.Name), patch); err != nil {
				return fmt.Errorf("set labels and taints of %s: %w", k.Name, err)
			}
		}
	}
	return nil
}

// final is an error that does not go away by itself, as when a webhook or a policy forbids the
// change.
func final(err error) error {
	if !kube.Refused(err) {
		return nil
	}
	return outcome.Fail("could not set the labels and taints of the file", "",
		advice.Sayf("correct them in the file, or what rejects them in the cluster, then run `%s` again",
			advice.Up())).Because(err)
}

// observeLabels adds which nodes differ from the file, and how.
func (c *Cluster) observeLabels(o *plan.Observed, nodes []kube.Node) {
	spec := o.Spec.(blueprint.KubernetesNodes)
	where := map[string][]string{} // by what changes
	evicts := map[string]bool{}    // the changes that add a taint with the effect NoExecute
	guards := map[string]bool{}    // the changes that keep tenants and others apart
	for _, k := range nodes {
		r := c.relabelling(k)
		if r.patch() == nil {
			continue
		}
		spec.Relabel = append(spec.Relabel, k.Name)
		for kind, changes := range map[string]map[string]any{kindLabel: r.labels, kindTaint: r.taints} {
			for key, value := range changes {
				line := "- " + kind + " " + key
				if value != nil {
					line = "+ " + shown(kind, key, value.(string))
					_, effect := labels.ParseTaint(value.(string))
					evicts[line] = kind == kindTaint && effect == string(core.TaintEffectNoExecute)
				}
				where[line] = append(where[line], k.Name)
				guards[line] = guards[line] || r.keepsApart(kind, key)
			}
		}
	}
	if o.Spec = spec; len(spec.Relabel) > 0 {
		o.Why = strings.TrimPrefix(o.Why+"; labels or taints differ from the file", "; ")
	}
	for _, line := range slices.Sorted(maps.Keys(where)) {
		change := line + " on " + strings.Join(where[line], ", ")
		note := plan.Line{Text: change}
		if guards[line] {
			note.Effects = plan.Guards
		}
		o.Detail.Add(note)
		if evicts[line] {
			o.Cost = plan.Drain
			o.Detail.Note(
				"  Kubernetes deletes the pods there that do not tolerate it, at once and without regard to disruption budgets")
		}
	}
}

// shown is a label or taint as kubectl writes it.
func shown(kind, key, value string) string {
	if kind == kindTaint && !strings.Contains(value, ":") {
		return kind + " " + key + ":" + value
	}
	return kind + " " + key + "=" + value
}

// foreignLabels lists conflicting labels and taints that bastide did not set, each with the
// command that removes it. env is the path of the environment.
func (c *Cluster) foreignLabels(nodes []kube.Node) []string {
	var out []string
	for _, k := range nodes {
		for _, f := range c.relabelling(k).foreign {
			out = append(out,
				fmt.Sprintf("%s has the %s, which bastide did not set; the file says %s. To use the value in the "+
					"file, run this command, then `%s`: %s", k.Name, shown(f.kind, f.key, f.have),
					shown(f.kind, f.key, f.want), advice.Up(), advice.Kubectl(f.kind, "node", k.Name, f.key+"-")))
		}
	}
	return out
}
