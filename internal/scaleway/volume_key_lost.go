package scaleway

import (
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"
)

// A disk whose tags were replaced looks plain. The file cannot tell, because older nodes stay plain: only the running
// node knows, and only until its server is lost.

// DisksWithoutKeyTags names the nodes with a disk whose tags do not say that it is encrypted.
func DisksWithoutKeyTags(live plan.Live) (nodes []string) {
	for step, o := range live.Steps {
		if disk, is := o.Spec.(blueprint.Volume); is && o.Broken == "" && !disk.Key.Encrypted {
			nodes = append(nodes, nodeOf(step))
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// WantKeyTags makes up tag such disks with the keys that their nodes have reported.
func WantKeyTags(live plan.Live, keys map[string]blueprint.NodeKey) {
	for step, o := range live.Steps {
		key, encrypted := keys[nodeOf(step)]
		if disk, is := o.Spec.(blueprint.Volume); is && encrypted && !disk.Key.Encrypted {
			disk.Key = blueprint.VolumeKey{Encrypted: true, Untagged: true, Reported: key}
			o.Spec = disk
			o.Why = "it is encrypted, and has lost the tags that open it if its server is lost"
			live.Steps[step] = o
		}
	}
}

// restoreKeyTags tags an attached volume with the key that its node has reported, if there is one.
func (c retagger) restoreKeyTags(ctx context.Context, v *block.Volume, key blueprint.NodeKey) error {
	if key.UUID == "" {
		return nil
	}

	first := resources.ServerOf(v)
	tags := withTags(v.Tags, blueprint.TagEncrypted)
	if key.OnDisk { // the present server is not the first one
		first = strings.ToLower(key.UUID)
	}
	if key.OnDisk && isSystem(v) {
		tags = withTags(tags, blueprint.TagKeyOnDisk)
	}
	if !strings.EqualFold(key.UUID, first) {
		tags = withKeyUUID(tags, key.UUID)
	}
	return c.retagVolume(ctx, v, nil, withKey(tags, first))
}
