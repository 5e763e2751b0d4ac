package session

import (
	"fmt"

	"bastide/internal/talos"
)

// Only an upgrade gives a cluster a later minor version of Kubernetes. Until it begins, all other commands work as if
// the file still had the running version.

// runningKubernetes is the version with which the estate has to be read again; empty if the survey holds.
func runningKubernetes(v *Survey) string {
	if v.Cluster == nil || v.Request.Upgrade || v.Request.Assumed != nil || v.UpgradeWaits() {
		return ""
	}
	return v.Cluster.EarlierKubernetes()
}

// UpgradeWaits says that the survey's estate has the running version of Kubernetes, and the file a later one.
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
