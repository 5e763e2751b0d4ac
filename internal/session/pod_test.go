package session_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestThePodWorksWithItsOwnKeysUntilItsSettingsAreOutdated(t *testing.T) {
	withEstate(t, func(w world) {
		dir := w.TempDir()
		w.Must(w.Cluster.Pod(w.Context()).Mount(dir))
		volume := filepath.Join(dir, "settings")
		w.Want("staging", session.EstateOfPod(volume))

		pod := w.Open(func(c *session.Config) {
			c.Path = volume
			c.InCluster = true
		})
		w.wantBool("it uses the admin's API key", pod.Getenv("SCW_SECRET_KEY") == os.Getenv("SCW_SECRET_KEY"), false)
		w.Want(os.Getenv("TMPDIR"), session.PodFolder(pod.Config()))
		_, err := pod.Bundle()
		w.WantError(err, outcome.Refused, "the maintenance pod does not have it")
		_, err = pod.Keyring()
		w.Must(err)

		v, err := pod.Survey(w.Context(), session.Request{})
		w.Must(err)
		w.wantChanges(v)
		w.wantBool("etcd works", v.Etcd.Works(), true)
		w.wantBool("it records the served hosts", !v.HostCheck().ReadOnly, true)

		ctx, lock := w.lock(pod)
		lock.Release(ctx, nil)

		w.Patch("maintenance: {defragment: true}")
		w.up()
		if _, _, err := pod.Lock(w.Context()); !errors.Is(err, session.ErrOutdated) {
			w.Errorf("after another up, want ErrOutdated, got %v", err)
		}
		w.wantLocked(false)
	}, estatetest.Backups, `maintenance: {inCluster: true, pod: {image: "example.org/bastide:v1"}}`)
}
