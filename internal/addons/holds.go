package addons

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// The file may still have the release that made a restore necessary. So a restore can put a hold on the add-ons that
// differ from its backup. It writes the holds into the data with which etcd starts, so every later command obeys them,
// also after a kill. A held add-on gets only new values for its Secrets. Its hold ends when the file matches the cluster
// again, or when a person removes the annotation.

const (
	holdsName  = "bastide-held-addons" // a ConfigMap beside the inventories
	holdPrefix = "held.bastide/"       // of its annotations: the rest is an add-on, and the value names the backup
)

// Hold keeps an add-on as a backup has it.
type Hold struct {
	AddOn  string `json:"addOn"`
	Backup string `json:"backup"`
}

// State says what the hold does.
func (h Hold) State() string {
	return "the add-on " + h.AddOn + " is held as it was in the backup " + h.Backup + ", and the file differs from that"
}

// Advice says how to end the hold.
func (h Hold) Advice() advice.Advice {
	release := advice.Kubectl("-n", metav1.NamespaceSystem, "annotate", "configmap", holdsName, holdPrefix+h.AddOn+"-")
	return advice.Sayf("first revert that add-on in the file, and then run `%s`; "+
		"if the file's version is good, end the hold with `%s` instead of reverting", advice.Up(), release)
}

func (h Hold) String() string { return h.State() + "; " + h.Advice().Text }

// HoldsConfigMap returns the object in which a cluster keeps its holds.
func HoldsConfigMap(holds []Hold) core.ConfigMap {
	meta := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: holdsName,
		Labels: map[string]string{managedBy: kube.Manager}}
	for _, h := range holds {
		metav1.SetMetaDataAnnotation(&meta, holdPrefix+h.AddOn, h.Backup)
	}
	return core.ConfigMap{ObjectMeta: meta}
}

// addHolds gives an add-on that is newer than the backup an inventory without objects.
func (i inventories) addHolds(all []core.ConfigMap) {
	for _, m := range all {
		for key, backup := range m.Annotations {
			if name, isHold := strings.CutPrefix(key, holdPrefix); isHold && m.Name == holdsName {
				has := i[name]
				has.heldAt = backup
				i[name] = has
			}
		}
	}
}

func (i inventories) holds() (all []Hold) {
	for _, name := range slices.Sorted(maps.Keys(i)) {
		if backup := i[name].heldAt; backup != "" {
			all = append(all, Hold{name, backup})
		}
	}
	return all
}

// Holds reads the holds of the running cluster.
func (l *Layer) Holds(ctx context.Context) ([]Hold, error) {
	api, err := l.patient()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	known, err := readInventories(ctx, api)
	return known.holds(), err
}

// HoldsIn returns the holds that keep a plan from applying the file.
func HoldsIn(live plan.Live) (all []Hold) {
	for _, id := range slices.Sorted(maps.Keys(live.Steps)) {
		if backup := live.Steps[id].HeldAt; backup != "" {
			all = append(all, Hold{strings.TrimPrefix(id, blueprint.ID(blueprint.KindAddOn, "")), backup})
		}
	}
	return all
}

// passesHold reports whether an object is applied despite a hold, because the application needs today's passwords.
func (i inventory) passesHold(o *kube.Object) bool {
	return o.GetKind() == "Secret" && slices.Contains(i.objects, refOf(o))
}

// holdsBack reports whether a hold keeps any object of an add-on from changing.
func (i inventory) holdsBack(a addOn, sights []seen) bool {
	for n, s := range sights {
		s.uncompared = false // a reader's plan names what it could not compare
		if s.mayChange() && !i.passesHold(a.objects[n]) {
			return true
		}
	}
	return false
}

// observeHolds takes the changes out of the steps of held add-ons, or plans the end of a hold that has none to stop.
func observeHolds(known inventories, all []addOn, sights [][]seen, out *plan.Live) {
	for _, h := range known.holds() {
		id := blueprint.ID(blueprint.KindAddOn, h.AddOn)
		step, observed := out.Steps[id]
		if !observed || out.Unreachable[id] != "" {
			continue
		}

		has := known[h.AddOn]
		spec, _ := step.Spec.(blueprint.AddOn)
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == h.AddOn })
		if i >= 0 && !has.withArgoCD() && (spec.Hooks+spec.Old > 0 || has.holdsBack(all[i], sights[i])) {
			out.Steps[id] = heldStep(h, all[i], has, sights[i])
			continue
		}

		spec.Differ++
		step.Spec = spec
		step.Why = "it matches the file again, so its hold ends"
		out.Steps[id] = step
	}
}

// heldStep describes the health of a held add-on, and the changes of its Secrets.
func heldStep(h Hold, a addOn, has inventory, sights []seen) plan.Observed {
	visible := slices.Clone(sights)
	for n, s := range sights {
		if !has.passesHold(a.objects[n]) || s.refused != nil {
			visible[n] = seen{exists: true, listed: true, waits: s.waits}
		}
	}

	step, _ := describe(a, visible)
	step.HeldAt = h.Backup
	step.Remedy = h.Advice()
	return step
}

// obeyHold applies only the Secrets of a held add-on, or else ends its hold. It compares again, because a restore makes
// its plan before the cluster runs.
func (r *rollout) obeyHold(ctx context.Context) (held bool, err error) {
	if r.has.heldAt == "" {
		return false, nil
	}
	if len(r.everything()) == 0 || r.has.withArgoCD() {
		return false, r.endHold(ctx)
	}

	var sights []seen
	err = r.insist(ctx, inventoryOf(r.name), "was not compared", forReady, func(ctx context.Context) (err error) {
		sights, err = lookAll(ctx, r.api, r.addOn, r.has)
		return err
	})
	if err != nil {
		return true, err
	}

	hooksAndDeletions := len(r.has.hooks.lines(r.addOn)) + len(r.known.left(r.name, r.all))
	if hooksAndDeletions == 0 && !r.has.holdsBack(r.addOn, sights) {
		return false, r.endHold(ctx)
	}

	var secrets []*kube.Object
	for n, o := range r.objects {
		if r.has.passesHold(o) && sights[n].refused == nil {
			secrets = append(secrets, o)
		}
	}
	return true, each(ctx, secrets, r.put)
}

func (r *rollout) endHold(ctx context.Context) error {
	const uri = "/api/v1/namespaces/" + metav1.NamespaceSystem + "/configmaps/" + holdsName
	holds := ref{"v1", "ConfigMap", metav1.NamespaceSystem, holdsName}.object()
	removal := map[string]map[string]map[string]*string{"metadata": {"annotations": {holdPrefix + r.name: nil}}}

	return r.applyWithRetries(ctx, holds, "was not written", func(ctx context.Context) error {
		if err := r.api.Patch(ctx, uri, removal); !apierrors.IsNotFound(err) {
			return err
		}
		return nil
	})
}
