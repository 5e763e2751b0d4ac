//go:build cluster || soak

package dataloss

import "testing"

// The search accepts a failed command, so it would not notice a model in which no reboot ever ends.
func TestAWorkerOfTheModelComesBackFromAReboot(t *testing.T) {
	withEstate(t, func(_ *testing.T, c checkout) {
		c.run(0, "node reboot ENV staging-web-1 --yes")
		c.run(0, "status")
	})
}
