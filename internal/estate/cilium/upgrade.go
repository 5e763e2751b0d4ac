package cilium

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"bastide/internal/outcome/advice"
)

// BackTo is the annotation of Cilium's DaemonSet that names the older version that it may go back to.
const BackTo = "bastide/back-to"

// Change says why a running Cilium cannot go from one version to another, and what to do. Both are empty if it can.
// Cilium's developers test only steps of one minor version, forwards and back. A step back is mostly a mistake: a
// colleague has upgraded, and this file is old. So it needs the annotation BackTo, whose value is passed as
// allowed.
func Change(from, to, allowed string) (why string, do advice.Advice) {
	a, err := version.ParseGeneric(strings.TrimPrefix(from, "v"))
	b, wrong := version.ParseGeneric(to)
	switch {
	case err != nil || wrong != nil: // an image of the user's own
		return "", advice.Advice{}
	case a.Major() != b.Major() || a.Minor()+1 < b.Minor() || b.Minor()+1 < a.Minor():
		return fmt.Sprintf("the cluster runs %s, and Cilium supports steps of one minor version", a),
			advice.Say("set addons.cilium.version to a version of the next minor version first")
	case b.LessThan(a) && allowed != to:
		allow := advice.Kubectl("--namespace", "kube-system", "annotate", "--overwrite", "daemonset", "cilium",
			BackTo+"="+to)
		return fmt.Sprintf("the cluster runs the newer version %s", a),
			advice.Sayf("set addons.cilium.version to %s, or allow the older version: `%s`", a, allow)
	}
	return "", advice.Advice{}
}
