// Package cnpg contains what backups and restores have to know about the claims of CloudNativePG.
package cnpg

import (
	"cmp"
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The operator's API group, and the kind of a database.
const (
	Group = "postgresql.cnpg.io"
	Kind  = "Cluster." + Group
)

// The labels of a claim, and their values.
const (
	clusterLabel  = "cnpg.io/cluster"
	instanceLabel = "cnpg.io/instanceName"
	roleLabel     = "cnpg.io/instanceRole"
	oldRoleLabel  = "role"
	contentLabel  = "cnpg.io/pvcRole"

	primary, standby = "primary", "replica"
	data, wal        = "PG_DATA", "PG_WAL"
)

// ClusterOf returns the name of a claim's database, or "" if the claim is not of CloudNativePG.
func ClusterOf(claim metav1.Object) string {
	if claim.GetLabels()[contentLabel] == "" {
		return ""
	}
	return claim.GetLabels()[clusterLabel]
}

// isData reports whether a claim contains the main folder of an instance.
func isData(claim metav1.Object) bool { return claim.GetLabels()[contentLabel] == data }

const statusAnnotation = "cnpg.io/pvcStatus"

// IsInitializing reports whether the operator is still filling a claim.
func IsInitializing(claim metav1.Object) bool {
	return claim.GetAnnotations()[statusAnnotation] == "initializing"
}

// isPrimary reports whether a claim is labelled as one of the primary.
func isPrimary(claim metav1.Object) bool {
	return cmp.Or(claim.GetLabels()[roleLabel], claim.GetLabels()[oldRoleLabel]) == primary
}

// SnapshotTurn says when the snapshot of a claim is taken: the lowest number first, and 0 for an ordinary claim.
//
// A standby that is ahead of its restored primary never follows it again, so standbys come first. An instance recovers
// from the checkpoint in its main folder, and needs the log of all that its files contain. So that folder comes before
// its tablespaces, and its log comes last.
func SnapshotTurn(claim metav1.Object) int {
	const turnsOfAnInstance = 3
	if ClusterOf(claim) == "" {
		return 0
	}

	turn := -1
	switch claim.GetLabels()[contentLabel] {
	case data:
		turn = -2
	case wal:
		turn = 0
	}

	if !isPrimary(claim) {
		turn -= turnsOfAnInstance
	}
	return turn
}

var claimName = regexp.MustCompile(`^(.+)-([1-9][0-9]*)(-wal|-tbs-.+)?$`)

// ClusterNamedBy returns the database that would give a claim this name, or "".
func ClusterNamedBy(claim string) string {
	if parts := claimName.FindStringSubmatch(claim); parts != nil {
		return parts[1]
	}
	return ""
}

// Label gives a new claim what the operator needs to adopt it. ClusterNamedBy has to accept its name.
func Label(claim metav1.Object) {
	parts := claimName.FindStringSubmatch(claim.GetName())
	labels := map[string]string{clusterLabel: parts[1], instanceLabel: parts[1] + "-" + parts[2], contentLabel: data}
	if name, is := strings.CutPrefix(parts[3], "-tbs-"); is {
		labels[contentLabel] = "PG_TABLESPACE"
		labels["cnpg.io/tablespaceName"] = name
	} else if parts[3] != "" {
		labels[contentLabel] = wal
	}

	claim.SetLabels(labels)
	claim.SetAnnotations(map[string]string{"cnpg.io/nodeSerial": parts[2], statusAnnotation: "ready"})
}

// RunsInstanceOf reports whether a pod belongs to an instance of a database.
func RunsInstanceOf(pod metav1.Object, database string) bool {
	return pod.GetLabels()[clusterLabel] == database && pod.GetLabels()[instanceLabel] != ""
}

// CanClone reports whether the operator can fill a claim from the instance of another one.
func CanClone(claim, from metav1.Object) bool {
	sameDatabase := claim.GetNamespace() == from.GetNamespace() && ClusterOf(claim) == ClusterOf(from)
	return sameDatabase && isData(from) && claim.GetLabels()[instanceLabel] != from.GetLabels()[instanceLabel]
}
