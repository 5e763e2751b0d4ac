package addons

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// claimsVolume says that an object asks for a new volume, itself or through a controller.
func claimsVolume(o *kube.Object) bool {
	if o.GetKind() == "PersistentVolumeClaim" {
		return object.Text(o, "spec", "volumeName") == ""
	}
	return o.GetKind() != "CustomResourceDefinition" && hasClaimTemplate(o.Object["spec"])
}

func hasClaimTemplate(value any) bool {
	switch value := value.(type) {
	case []any:
		return slices.ContainsFunc(value, hasClaimTemplate)
	case map[string]any:
		list, _ := value["volumeClaimTemplates"].([]any)
		if one, _ := value["volumeClaimTemplate"].(map[string]any); len(list)+len(one) > 0 {
			return true
		}
		for _, inner := range value {
			if hasClaimTemplate(inner) {
				return true
			}
		}
	}
	return false
}

var classInText = regexp.MustCompile(`(?m)^\s*kind: StorageClass\s*$`)

// providesStorage says that an object can give a claim its volume. Longhorn creates its class from a ConfigMap.
func providesStorage(o *kube.Object) bool {
	if o.GetKind() == "ConfigMap" {
		data, _ := o.Object["data"].(map[string]any)
		for _, value := range data {
			if text, _ := value.(string); classInText.MatchString(text) {
				return true
			}
		}
	}
	return o.GetKind() == "StorageClass" || o.GetKind() == "PersistentVolume"
}

// mayBringStorage reports whether an add-on can give claims their volumes. It is also true if an add-on of the user's
// could not be read.
func mayBringStorage(e *estate.Estate, all []addOn) bool {
	if e.Addons.Storage.On() && !onlyMetalTakesPods(e) {
		return true
	}

	return slices.ContainsFunc(all, func(a addOn) bool {
		if a.name == estate.StorageName && e.Addons.Storage.On() {
			return false
		}
		return (a.missing != nil && hasUserValues(e, a.name)) || slices.ContainsFunc(a.everything(), providesStorage)
	})
}

func onlyMetalTakesPods(e *estate.Estate) bool {
	ofInstances := func(p estate.Pool) bool { return p.Metal == nil }
	return e.HasMetal() && !e.ControlPlaneRunsApplications() && !slices.ContainsFunc(e.Pools, ofInstances)
}

func storageAdvice(e *estate.Estate) string {
	if onlyMetalTakesPods(e) {
		return "Elastic Metal takes no block volumes, so give its pool metal.volumes, or add a pool of Instances"
	}
	return "set `addons.storage.enabled: true`, or add another storage driver to addons.charts"
}

// claimWarnings warns of each add-on that claims a volume while nothing in the file provides storage. It is only a
// warning, because the cluster may have a StorageClass from elsewhere.
func claimWarnings(e *estate.Estate, all []addOn) (out []string) {
	if mayBringStorage(e, all) {
		return nil
	}
	for _, a := range all {
		objects := a.everything()
		if i := slices.IndexFunc(objects, claimsVolume); i >= 0 {
			out = append(out, "the add-on "+a.name+": "+object.RefOf(objects[i]).String()+
				" needs a volume, and no add-on brings a StorageClass or a PersistentVolume; "+
				"unless the cluster has one, "+storageAdvice(e))
		}
	}
	return out
}

// lacksStorage says that a cluster is known to have neither a StorageClass nor a PersistentVolume.
func lacksStorage(ctx context.Context, api *kube.Client) bool {
	for _, resource := range []kube.Resource{kube.StorageClasses, kube.PersistentVolumes} {
		if found, err := api.ListAs[metav1.PartialObjectMetadata](ctx, resource); err != nil || len(found) > 0 {
			return false
		}
	}
	return true
}

// errNoStorage marks a wait for a volume that more time cannot end.
var errNoStorage = errors.New("the cluster has no StorageClass")

var afterStorage = advice.Sayf("give the cluster a StorageClass, then run `%s` again; more time alone does not help",
	advice.Up())

// waiting returns the error for an object that is not ready. If it waits for a volume, and neither the cluster nor
// this run has storage, the error says so and wraps errNoStorage.
func (r *rollout) waiting(ctx context.Context, reason string) error {
	if strings.Contains(reason, "unbound immediate PersistentVolumeClaims") && !mayBringStorage(r.Estate, r.all) &&
		lacksStorage(ctx, r.api) {
		return fmt.Errorf("%s; %w: %s", reason, errNoStorage, storageAdvice(r.Estate))
	}
	return errors.New(reason)
}
