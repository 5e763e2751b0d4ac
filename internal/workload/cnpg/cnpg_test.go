package cnpg

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestAClaimIsMatchedAgainstAKnownDatabase(t *testing.T) {
	for claim, want := range map[string]bool{
		"pg-3": true, "pg-3-wal": true, "pg-3-tbs-archive-2024": true, "pg-3-tbs-old-1-wal": true,
		"pg": false, "pg-0": false, "pg-3-1": false, "pg2-1": false, "pg-old-1": false, "-1": false,
	} {
		if Names("pg", claim) != want || (GuessCluster(claim) == "pg") != want {
			t.Errorf("%s should belong to pg: %t", claim, want)
		}
	}
}

func TestATablespaceThatEndsInANumberKeepsItsInstance(t *testing.T) {
	database := parse(t, databaseText(`{"tablespaces": [{"name": "archive_2024"}, {"name": "_Old"}]}`))
	for name, tablespace := range map[string]string{
		"pg-3-tbs-archive-2024": "archive_2024", "pg-3-tbs-1old": "_Old", "pg-3-tbs-later-7": "later-7", "pg-3-wal": "",
	} {
		claim := &metav1.ObjectMeta{Name: name}
		Label(claim, database)

		ofInstance := ClusterOf(claim) == "pg" && claim.Labels[instanceLabel] == "pg-3" && !isData(claim)
		if !ofInstance || claim.Labels["cnpg.io/tablespaceName"] != tablespace {
			t.Errorf("%s gets the labels %v", name, claim.Labels)
		}
	}
}
