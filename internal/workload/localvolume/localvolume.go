// Package localvolume says whether pods can mount one of the estate's local volumes.
package localvolume

import (
	"context"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Withheld reports whether a PersistentVolume is a local volume whose Node is gone, or lacks its label. bastide takes
// that label away when the disk is gone.
func Withheld(ctx context.Context, api *kube.Client, v *core.PersistentVolume) (bool, error) {
	if v.Spec.Local == nil {
		return false, nil
	}
	name, local, is := estate.LocalVolumeOf(v.Name, v.Spec.Local.Path)
	if !is {
		return false, nil
	}
	node, _, err := kube.ReadNode(ctx, api, name)
	if err != nil {
		return false, err
	}
	_, labelled := node.Object.Labels[local.Label()]
	return !labelled, nil
}
