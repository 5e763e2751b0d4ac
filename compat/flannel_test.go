//go:build cluster || soak

package compat

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
)

// flannelCluster is a cluster as a file without addons gave it before add-ons were on by default. Its
// account has no API keys for them.
func flannelCluster(t *testing.T, pools string) region {
	r := openRegion(t, smallEstate+privateNetwork+pools+noDefaults)
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.edit(noDefaults, "# no addons\n")
	return r
}

func TestFileWithoutAddOnsKeepsFlannel(t *testing.T) {
	r := flannelCluster(t, "")
	const advice = "set addons.defaults to false"
	if _, said := r.ends(outcome.Done, "plan", r.env, "--exit-code"); !strings.Contains(said, advice) {
		t.Errorf("plan does not say %q:\n%s", advice, said)
	}
	r.ends(outcome.Done, "status", r.env)

	// While the node is off, nobody knows its plug-in. up starts it, and asks it.
	r.stop("old-")
	if out, _ := r.ends(outcome.Changes, "plan", r.env, "--exit-code"); strings.Contains(out, "cilium") {
		t.Errorf("the plan guesses:\n%s", out)
	}
	r.ends(outcome.Done, "up", r.env, "--yes")
	r.hasFlannelAlone()

	r.edit("# no addons\n", noDefaults)
	if _, said := r.ends(outcome.Done, "plan", r.env, "--exit-code"); strings.Contains(said, advice) {
		t.Errorf("plan repeats its advice:\n%s", said)
	}
}
