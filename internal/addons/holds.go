package addons

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/object"
	"bastide/internal/addons/restored"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// addHolds gives an add-on that is newer than the backup an inventory without objects.
func (i inventories) addHolds(all []core.ConfigMap) {
	for _, m := range all {
		for key, backup := range m.Annotations {
			if name, isHold := strings.CutPrefix(key, restored.HoldPrefix); isHold && m.Name == restored.HoldsName {
				has := i[name]
				has.heldAt = backup
				i[name] = has
			}
		}
	}
}

func (i inventories) holds() (all []restored.Hold) {
	for _, name := range slices.Sorted(maps.Keys(i)) {
		if backup := i[name].heldAt; backup != "" {
			all = append(all, restored.Hold{AddOn: name, Backup: backup})
		}
	}
	return all
}

// Holds reads the holds of the running cluster.
func (l *Layer) Holds(ctx context.Context) ([]restored.Hold, error) {
	api, err := l.patient()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	known, err := readInventories(ctx, api)
	return known.holds(), err
}

// withPasswordsOf returns a Secret of the add-on with the stored values of the keys that depend on a ${NAME}. It
// returns any other object as it is.
func (a addOn) withPasswordsOf(stored, o *kube.Object) *kube.Object {
	twin := a.filled.twins[object.RefOf(o)]
	if stored == nil || twin == nil || o.GetKind() != "Secret" {
		return o
	}

	older := o.DeepCopy()
	for key := range differingData(o, twin) {
		if value, exists, _ := unstructured.NestedString(stored.Object, "data", key); exists {
			_ = unstructured.SetNestedField(older.Object, value, "data", key) // it has that key already
		}
	}
	return older
}

// changesOnlyPasswords reports whether a changed object passes a hold, because the application needs today's passwords.
func (a addOn) changesOnlyPasswords(ctx context.Context, api *kube.Client, o *kube.Object) (bool, error) {
	if o.GetKind() != "Secret" {
		return false, nil
	}

	have, err := api.Find(ctx, o)
	if err != nil || have == nil {
		return false, err
	}
	rest, err := judge(ctx, api, a.withPasswordsOf(have, o), have)
	return err == nil && !rest.mayChange(), err
}

// heldBack reports whether a hold keeps an object from changing.
func (s seen) heldBack() bool {
	s.uncompared = false // a reader's plan names what it could not compare
	return s.mayChange() && !s.passesHold
}

// observeHolds takes the changes out of the steps of held add-ons, or plans the end of a hold that has none to stop.
func observeHolds(known inventories, all []addOn, sights [][]seen, out *plan.Live) {
	out.Held = map[string]string{}
	for _, h := range known.holds() {
		id := blueprint.ID(blueprint.KindAddOn, h.AddOn)
		step, observed := out.Steps[id]
		if !observed || out.Unreachable[id] != "" {
			continue
		}

		spec, _ := step.Spec.(blueprint.AddOn)
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == h.AddOn })
		differs := spec.Hooks+spec.Old > 0 || (i >= 0 && slices.ContainsFunc(sights[i], seen.heldBack))

		switch {
		case !differs, known[h.AddOn].withArgoCD():
			spec.Differ++
			step.Spec = spec
			step.Why = "it matches the file again, so its hold ends"
			step.Detail.Note(restored.HoldsRef.String() + ": loses the annotation " + restored.HoldPrefix + h.AddOn)
			out.Steps[id] = step
		case i < 0: // the release has removed or renamed it
			out.Held[h.AddOn] = h.Backup
			out.HeldBack = append(out.HeldBack, h.List(step.Detail.Texts())...)
			delete(out.Steps, id)
		default:
			out.Held[h.AddOn] = h.Backup
			held := heldStep(h, all[i], sights[i])
			held.Unmask = step.Unmask
			out.Steps[id] = held

			objects, _ := describe(all[i], sights[i]) // the step of a new add-on does not list them
			out.HeldBack = append(out.HeldBack, h.List(preventedChanges(held, objects, step))...)
		}
	}
}

// preventedChanges returns the changes and refusals of an add-on that its held step lacks.
func preventedChanges(held plan.Observed, unheld ...plan.Observed) (lines []string) {
	omitted := sets.New(held.Detail.Texts()...)
	for _, step := range unheld {
		for _, line := range slices.Concat([]string{step.Broken}, step.Detail.Texts()) {
			if line != "" && !omitted.Has(line) {
				omitted.Insert(line)
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// heldStep describes the health of a held add-on, and its new passwords.
func heldStep(h restored.Hold, a addOn, sights []seen) plan.Observed {
	visible := slices.Clone(sights)
	for n, s := range sights {
		if !s.passesHold {
			visible[n] = seen{exists: true, listed: true, waits: s.waits}
		}
	}

	step, _ := describe(a, visible)
	step.Remedy = h.Advice()
	return step
}

// obeyHold applies only the new passwords of a held add-on, or else ends its hold. It compares again, because a
// restore makes its plan before the cluster runs.
func (r *rollout) obeyHold(ctx context.Context) (held bool, err error) {
	if r.has.heldAt == "" {
		return false, nil
	}
	if r.has.withArgoCD() {
		return false, r.endHold(ctx)
	}

	var sights []seen
	err = r.Insist(ctx, inventoryOf(r.name), "was not compared", forReady, func(ctx context.Context) (err error) {
		sights, err = lookAll(ctx, r.api, r.addOn, r.has)
		return err
	})
	if err != nil {
		return true, err
	}

	hooksAndDeletions := len(r.has.hooks.Lines(r.chart())) + len(r.known.left(r.name, r.all))
	if hooksAndDeletions == 0 && !slices.ContainsFunc(sights, seen.heldBack) {
		return false, r.endHold(ctx)
	}

	if err := r.retainTerminating(ctx); err != nil { // a program may restart pods for a new password
		return true, err
	}

	var secrets []*kube.Object
	for n, o := range r.objects {
		if sights[n].passesHold {
			secrets = append(secrets, o)
		}
	}
	if err := object.Each(ctx, secrets, r.put); err != nil {
		return true, err
	}
	return true, r.awaitHeld(ctx)
}

func (r *rollout) endHold(ctx context.Context) error {
	uri := kube.ConfigMaps.In(metav1.NamespaceSystem).Named(restored.HoldsName)
	removal := map[string]map[string]map[string]*string{"metadata": {"annotations": {restored.HoldPrefix + r.name: nil}}}

	return r.ApplyWithRetries(ctx, restored.HoldsRef.Object(), "was not written", func(ctx context.Context) error {
		if err := r.api.Patch(ctx, uri, removal); !apierrors.IsNotFound(err) {
			return err
		}
		return nil
	})
}
