package session

import (
	"fmt"

	"bastide/internal/talos"
)

// Only an upgrade gives a cluster a later minor version of Kubernetes. Until it begins, all other commands work as if
// the file still had the running version.

// runningKubernetes returns the Kubernetes version with which the estate has to be read again, or nothing if the survey
// is valid as it is.
func runningKubernetes(v *Survey) string {
	versionChosen := v.Request.Upgrade || v.Request.Assumed != nil || v.UpgradeWaits()
	if v.Cluster == nil || versionChosen {
		return ""
	}
	return v.Cluster.EarlierKubernetes()
}

// UpgradeWaits reports whether the survey uses the running Kubernetes version, while the file names a later one.
func (v *Survey) UpgradeWaits() bool { return v.Request.Kubernetes != "" }

// noteWaitingUpgrade tells the user that the file's version was left out.
func (s *Session) noteWaitingUpgrade(v *Survey) {
	if !v.UpgradeWaits() {
		return
	}

	how := "to upgrade"
	if s.Estate.Maintenance.Window != nil {
		how = "maintain upgrades in its window; to upgrade now"
	}

	v.Live.Pending = append(v.Live.Pending, fmt.Sprintf("the cluster runs Kubernetes %s and the file says %s; %s, run: %s",
		v.Request.Kubernetes, s.Estate.Kubernetes.Version, how, talos.UpgradeCommand(s.Estate)))
}
