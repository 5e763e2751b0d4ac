// Package cnpg contains what backups and restores have to know about CloudNativePG.
package cnpg

import (
	"cmp"
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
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

// instanceSuffix is what follows the database's name in that of a claim: the instance's number, and the content.
const instanceSuffix = `-([1-9][0-9]*)(-wal|-tbs-.+)?$`

var (
	claimSuffix = regexp.MustCompile(`^` + instanceSuffix)
	claimName   = regexp.MustCompile(`^(.+?)` + instanceSuffix)
)

// Names reports whether a database would give a claim this name.
func Names(database, claim string) bool {
	suffix, found := strings.CutPrefix(claim, database)
	return found && claimSuffix.MatchString(suffix)
}

// GuessCluster returns the shortest name of a database that would give a claim this name, or "" if none would. A
// tablespace makes the name ambiguous, so use Names if the database is known.
func GuessCluster(claim string) string {
	if parts := claimName.FindStringSubmatch(claim); parts != nil {
		return parts[1]
	}
	return ""
}

// tablespaceOf returns the tablespace of a database whose claims end with a name, or that name if it has none.
func tablespaceOf(database *kube.Object, name string) string {
	tablespaces, _, _ := unstructured.NestedSlice(database.Object, "spec", "tablespaces")
	for _, item := range tablespaces {
		fields, _ := item.(map[string]any)
		tablespace, _ := fields["name"].(string)

		inClaim := strings.ToLower(tablespace)
		if rest, found := strings.CutPrefix(inClaim, "_"); found {
			inClaim = "1" + rest
		}
		if strings.NewReplacer("_", "-", "$", "-").Replace(inClaim) == name {
			return tablespace
		}
	}
	return name
}

// Label gives a new claim what the operator needs to adopt it. Names has to accept the database and the claim.
func Label(claim metav1.Object, database *kube.Object) {
	cluster := database.GetName()
	parts := claimSuffix.FindStringSubmatch(strings.TrimPrefix(claim.GetName(), cluster))
	serial, content := parts[1], parts[2]

	labels := map[string]string{clusterLabel: cluster, instanceLabel: cluster + "-" + serial, contentLabel: data}
	if name, is := strings.CutPrefix(content, "-tbs-"); is {
		labels[contentLabel] = "PG_TABLESPACE"
		labels["cnpg.io/tablespaceName"] = tablespaceOf(database, name)
	} else if content != "" {
		labels[contentLabel] = wal
	}

	claim.SetLabels(labels)
	claim.SetAnnotations(map[string]string{"cnpg.io/nodeSerial": serial, statusAnnotation: "ready"})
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
