package config

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

func TestAVolumeMustFitItsDisk(t *testing.T) {
	const ephemeral = "apiVersion: v1alpha1\nkind: VolumeConfig\nname: EPHEMERAL\nprovisioning: "
	refusedPatch(t, "staging-cp-1", ephemeral+"{minSize: 100GB}", "wants 100.0GB for EPHEMERAL", "disk of 20GB", "raise disk.size")
	refusedPatch(t, "staging-cp-1", ephemeral+"{minSize: 19GB}", "less than 17.9GB free")
	refusedPatch(t, "staging-cp-1", ephemeral+"{minSize: 10GB, maxSize: 10GB}\n---\napiVersion: v1alpha1\nkind: UserVolumeConfig\n"+
		"name: data\nprovisioning: {diskSelector: {match: system_disk}, minSize: 10GB}", "less than 7.9GB free")
	e := talostest.Estate(t)
	e.ControlPlane.Ephemeral = &estate.Disk{Size: 50 * estate.GB}
	e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", ephemeral+"{diskSelector: {match: '!system_disk'}, minSize: 60GB}")}
	if _, err := render(t, e, "staging-cp-1"); err == nil || !strings.Contains(err.Error(), "raise ephemeral.size") {
		t.Errorf("on a second volume: %v", err)
	}
}
