//go:build soak

package e2e

import (
	"os"
	"os/exec"
	"testing"

	"bastide/internal/sim/nodetest"
)

// TestTofu runs the scripts in which OpenTofu and the official provider work on a simulated region.
//
//	BASTIDE_TOFU_PROVIDER=/path/to/terraform-provider-scaleway make tofu
func TestTofu(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("tofu"); err != nil || os.Getenv(providerVariable) == "" {
		t.Skipf("this test needs tofu in PATH, and the absolute path of terraform-provider-scaleway in %s", providerVariable)
	}
	nodetest.Kubernetes(t)
	runScripts(t, tofuScenes)
}
