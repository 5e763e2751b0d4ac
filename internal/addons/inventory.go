package addons

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// An inventory lists in the cluster which objects an add-on has, so that bastide knows
// those that left the file.

const (
	inventoryPrefix = "bastide-addon-"
	ownerArgoCD     = "argo-cd"
)

type inventory struct {
	objects []object.Ref
	given   bool // Argo CD keeps the objects, except Secrets
	hooks   hooks.Progress

	footprints footprints   // of the last rollout that has succeeded, and of those since
	generated  []object.Ref // Secrets with values that the chart has made; nil if that was not recorded

	application string       // NAMESPACE/NAME of the one that it was given to; empty if that is not known
	overlap     argo.Overlap // is not stored, but read from the objects
	heldAt      string       // the backup whose version a restore has kept; see holds.go
}

// withArgoCD says that up applies only the add-on's Secrets.
func (i inventory) withArgoCD() bool { return i.given || i.overlap.LeavesAll() }

type inventories map[string]inventory

func readInventories(ctx context.Context, api *kube.Client) (inventories, error) {
	all, err := api.List[core.ConfigMap](ctx, kube.In(metav1.NamespaceSystem),
		kube.WithLabels(object.ManagedBy+"="+kube.Manager))
	if err != nil {
		return inventories{}, err
	}
	return inventoriesIn(all)
}

func inventoriesIn(all []core.ConfigMap) (inventories, error) {
	out := inventories{}
	for _, m := range all {
		name, is := strings.CutPrefix(m.Name, inventoryPrefix)
		if !is {
			continue
		}
		has := inventory{given: m.Data["owner"] == ownerArgoCD, application: m.Data["application"]}
		if err := cmp.Or(json.Unmarshal([]byte(m.Data["objects"]), &has.objects),
			json.Unmarshal([]byte(cmp.Or(m.Data["fields"], "null")), &has.footprints),
			json.Unmarshal([]byte(cmp.Or(m.Data["generated"], "null")), &has.generated),
			json.Unmarshal([]byte(cmp.Or(m.Data["hooks"], "{}")), &has.hooks)); err != nil {
			return nil, fmt.Errorf("the inventory %s/%s is damaged: %w", m.Namespace, m.Name, err)
		}
		out[name] = has
	}

	out.addHolds(all)
	return out, nil
}

func inventoryOf(name string) *kube.Object {
	return object.NewRef("v1", "ConfigMap", metav1.NamespaceSystem, inventoryPrefix+name).Object()
}

// write stores the inventory of an add-on, and deletes an empty one.
func (i inventories) write(ctx context.Context, api *kube.Client, name string, has inventory) error {
	if slices.Equal(i[name].objects, has.objects) && i[name].given == has.given &&
		maps.EqualFunc(i[name].footprints, has.footprints, slices.Equal) &&
		reflect.DeepEqual(i[name].generated, has.generated) &&
		i[name].application == has.application && reflect.DeepEqual(i[name].hooks, has.hooks) {
		return nil
	}
	text, err := json.Marshal(has.objects)
	if err != nil {
		return err
	}
	o := inventoryOf(name)
	if len(has.objects) == 0 {
		if err = api.Remove(ctx, o); err == nil {
			i[name] = has
		}
		return err
	}
	o.SetLabels(map[string]string{object.ManagedBy: kube.Manager})
	data := map[string]any{"objects": string(text)}
	if has.given {
		data["owner"] = ownerArgoCD
	}
	if has.application != "" {
		data["application"] = has.application
	}
	if len(has.footprints) > 0 {
		text, _ = json.Marshal(has.footprints) // it has only texts and bytes
		data["fields"] = string(text)
	}
	if has.generated != nil {
		text, _ = json.Marshal(has.generated) // it has only texts
		data["generated"] = string(text)
	}
	if !reflect.ValueOf(has.hooks).IsZero() {
		if text, err = json.Marshal(has.hooks); err != nil {
			return err
		}
		data["hooks"] = string(text)
	}
	o.Object["data"] = data
	if _, err = api.Apply(ctx, o, kube.Applying{Force: true}); err == nil {
		i[name] = has
	}
	return err
}

// left lists what an add-on had, and neither an add-on of the file nor Argo CD has any more.
func (i inventories) left(name string, all []addOn) []object.Ref {
	if findAddOn(all, name).missing != nil { // it is unknown what the file wants
		return nil
	}

	old := object.KeysOf(i[name].objects)
	for _, a := range all {
		for _, o := range a.everything() {
			delete(old, object.RefOf(o).Key())
		}
	}
	for other, has := range i {
		if has.given && other != name {
			for _, r := range has.objects {
				delete(old, r.Key())
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(i[name].objects), func(r object.Ref) bool { return !old[r.Key()] })
}
