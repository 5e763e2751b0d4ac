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
	stopsUp := func(code outcome.Code) {
		t.Helper()
		if _, said := r.ends(code, "up", r.env, "--yes"); !strings.Contains(said, "addons: {defaults: false}") {
			t.Errorf("up does not say how to keep flannel:\n%s", said)
		}
	}
	stopsUp(outcome.Refused)

	// While the node is off, nobody knows its plug-in. up starts it, and asks it.
	r.stop("old-")
	stopsUp(outcome.Failed) // not Refused, because the server has started

	r.edit("# no addons\n", noDefaults)
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.hasFlannelAlone()
}
