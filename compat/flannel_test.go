//go:build cluster || soak

package compat

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
)

// A file without addons means Cilium. A cluster that runs flannel is never converted.
func TestClusterWithFlannelRefusesCilium(t *testing.T) {
	const withoutPods = "backup: {enabled: false}\nmaintenance: {inCluster: false}\n"
	r := openRegion(t, smallEstate+privateNetwork+withoutPods+"# no addons\n") // the region gets the default add-ons' keys
	r.edit("# no addons\n", noDefaults)
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.edit(noDefaults, "# no addons\n")
	refusesUp := func() {
		t.Helper()
		if _, said := r.ends(outcome.Refused, "up", r.env, "--yes"); !strings.Contains(said, "addons: {defaults: false}") {
			t.Errorf("up does not say how to keep flannel:\n%s", said)
		}
	}
	refusesUp()

	// While the node is off, nobody knows its plug-in. up starts it, and asks it.
	r.stop("old-")
	refusesUp()

	r.edit("# no addons\n", noDefaults)
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.hasFlannelAlone()
}
