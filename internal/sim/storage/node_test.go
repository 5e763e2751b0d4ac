package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// links stand for mounts, which need root.
type links struct{}

func (links) bind(source, target string, _ bool) error {
	return errors.Join(os.Remove(target), os.Symlink(source, target))
}
func (links) unmount(target string) error {
	return errors.Join(os.Remove(target), os.Mkdir(target, 0o700))
}

func (links) mounted(target string) bool {
	_, err := os.Readlink(target)
	return err == nil
}

func TestTheDriverGoesByPaths(t *testing.T) { swapVolumes(t, links{}) }

// swapVolumes gives one pod the volumes "old" and "new" at the same path.
func swapVolumes(t *testing.T, mounts mounter) {
	t.Helper()
	dir := t.TempDir()
	pod := filepath.Join(dir, "pod")
	n := &nodeService{devices: dir, mounts: mounts, log: func(line string) { t.Log(line) }}
	mount := func(id string) error {
		use := &csi.VolumeCapability{AccessType: &csi.VolumeCapability_Mount{Mount: &csi.VolumeCapability_MountVolume{}}}
		attachment := map[string]string{volumeIDKey: id, volumeNameKey: id}
		_, err := n.NodeStageVolume(t.Context(), &csi.NodeStageVolumeRequest{PublishContext: attachment, VolumeCapability: use,
			StagingTargetPath: filepath.Join(dir, id)})
		if err == nil {
			_, err = n.NodePublishVolume(t.Context(), &csi.NodePublishVolumeRequest{PublishContext: attachment, VolumeCapability: use,
				StagingTargetPath: filepath.Join(dir, id), TargetPath: pod})
		}
		return err
	}
	unpublish := func(id string) error {
		_, err := n.NodeUnpublishVolume(t.Context(), &csi.NodeUnpublishVolumeRequest{VolumeId: "fr-par-1/" + id, TargetPath: pod})
		return err
	}
	unstage := func(id string) error {
		_, err := n.NodeUnstageVolume(t.Context(), &csi.NodeUnstageVolumeRequest{VolumeId: "fr-par-1/" + id,
			StagingTargetPath: filepath.Join(dir, id)})
		return err
	}
	step := func(what string, err error, code codes.Code, want string) {
		t.Helper()
		if got, _ := os.ReadFile(pod + "/1"); status.Code(err) != code || string(got) != want {
			t.Errorf("%s: %v, and the pod reads %q; want %s and %q", what, err, got, code, want)
		}
	}
	step("a mount before the attachment", mount("old"), codes.NotFound, "")
	step("an attachment without metadata", mount(""), codes.InvalidArgument, "")
	for _, id := range []string{"old", "new"} {
		must(t, os.Mkdir(n.device(id), 0o700), os.WriteFile(n.device(id)+"/1", []byte(id), 0o600))
	}
	step("a mount", mount("old"), codes.OK, "old")
	step("a mount at a path that has one", mount("new"), codes.OK, "old")
	step("a detachment under the pod", os.RemoveAll(n.device("old")), codes.OK, "")
	step("unpublishing a detached volume", unpublish("old"), codes.OK, "")
	step("unstaging a detached volume", unstage("old"), codes.NotFound, "")
	step("a mount at the free path", mount("new"), codes.OK, "new")
	step("a late unmount of the old volume", unpublish("old"), codes.OK, "")
	step("unpublishing twice", unpublish("new"), codes.OK, "")
	step("unstaging", unstage("new"), codes.OK, "")
	step("unstaging twice", unstage("new"), codes.NotFound, "")
	must(t, exists(n.device("new")+"/1"), n.unmount(filepath.Join(dir, "old")))
}
