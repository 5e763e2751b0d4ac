//go:build linux && soak

package talos

import (
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/talos/talostest"
)

// A partition of etcd outlives a reset of EPHEMERAL, so bastide has to name it too.
func TestRealDisksWithAnEtcdVolume(t *testing.T) {
	const patch = "apiVersion: v1alpha1\nkind: VolumeConfig\nname: ETCD\nprovisioning: {minSize: 1GB, maxSize: 2GB}\n"
	e := guestEstate(t, newerTalos)
	e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "etcd.yaml", patch)}
	c := firstBoot(t, e)
	g := c.powerOn(t, overlay(t, c.server))
	before := g.encrypted(constants.EtcdDataVolumeID)
	g.reset()
	if after := g.encrypted(constants.EtcdDataVolumeID); after.PartitionUUID == before.PartitionUUID || after.Size != before.Size {
		t.Errorf("ETCD has to be a new partition of the same size: it is %+v, and was %+v", after, before)
	}
	g.configure()
}
