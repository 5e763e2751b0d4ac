package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	storage "k8s.io/api/storage/v1"

	"bastide/internal/addons"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestAnAttachmentIsComparedWithScaleway(t *testing.T) {
	uses := []addons.Use{{Kind: blueprint.KindClusterVolume, Name: "data", Handle: "zone/id", Namespace: "a", Claim: "b"}}
	denied := &storage.VolumeError{Message: "denied"}
	held := &storage.VolumeError{Message: "volume id already attached to another node"}

	for name, c := range map[string]struct {
		id, node string
		age      time.Duration
		status   storage.VolumeAttachmentStatus
		want     string
	}{
		"at its node":     {"id", "web-1", time.Hour, storage.VolumeAttachmentStatus{AttachError: denied}, ""},
		"at another node": {"id", "web-2", time.Hour, storage.VolumeAttachmentStatus{Attached: true}, "Scaleway reports it as attached to web-2"},
		"on its way":      {"id", "web-2", time.Second, storage.VolumeAttachmentStatus{}, ""},
		"held elsewhere":  {"id", "web-2", time.Second, storage.VolumeAttachmentStatus{AttachError: held}, "detach-volume"},
		"refused":         {"id", "", time.Hour, storage.VolumeAttachmentStatus{AttachError: denied}, "not attached to web-1: denied"},
		"not detached":    {"id", "web-1", time.Hour, storage.VolumeAttachmentStatus{DetachError: denied}, "not detached from web-1: denied"},
		"deleted":         {"other", "", time.Hour, storage.VolumeAttachmentStatus{AttachError: denied}, ""},
	} {
		a := storage.VolumeAttachment{Status: c.status}
		a.Spec.NodeName = "web-1"
		a.Spec.Source.PersistentVolumeName = new("data")

		w := newWorld(t)
		w.stuck = findStuck([]storage.VolumeAttachment{a}, uses, map[string]scaleway.BlockVolume{c.id: {Node: c.node, Server: c.node}},
			a.CreationTimestamp.Add(c.age))
		if got := w.judge(); got.Healthy != (c.want == "") || !strings.Contains(fmt.Sprint(got.Problems), c.want) {
			t.Errorf("%s: %s", name, printed(got, false))
		}
	}
}
