package addons

import (
	"context"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
)

// IsInventory reports whether a ConfigMap of kube-system with this name is an add-on's inventory.
func IsInventory(name string) bool { return strings.HasPrefix(name, inventoryPrefix) }

// RestoreHooks is for a namespace that has come back from a backup under a new UID. Its charts get the progress of
// their hooks from the inventories in that backup. So hooks that had run do not run again, and later ones do.
func RestoreHooks(ctx context.Context, api *kube.Client, backedUp []*kube.Object, old, restored string) error {
	typed := make([]core.ConfigMap, len(backedUp))
	for i, o := range backedUp {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &typed[i]); err != nil {
			return err
		}
	}
	then, err := inventoriesIn(typed)
	if err != nil {
		return err
	}
	now, err := readInventories(ctx, api)
	if err != nil {
		return err
	}

	for name, was := range then {
		has, exists := now[name]
		// Hooks that have already run in the new namespace are the later truth.
		if !exists || was.hooks.Namespace != old || has.hooks.Namespace == restored {
			continue
		}
		has.hooks = was.hooks
		has.hooks.Namespace = restored
		if err := now.write(ctx, api, name, has); err != nil {
			return err
		}
	}
	return nil
}
