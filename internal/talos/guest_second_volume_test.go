//go:build linux && soak

package talos

import (
	"testing"

	"bastide/internal/estate"
)

// A reset has to find EPHEMERAL on the second volume, and Talos has to create it there again.
func TestRealDisksWithASecondVolume(t *testing.T) {
	e := guestEstate(t, newerTalos)
	e.ControlPlane.Ephemeral = &estate.Disk{Size: 30e9, IOPS: 5000}
	c := firstBoot(t, e)
	t.Run("reset", c.reset)
	t.Run("grown", c.grown)
}
