package compat

import (
	"bytes"
	"fmt"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
	"bastide/internal/workload/spread"
)

func TestStoredReleaseTaintIsOwn(t *testing.T) {
	if node := stored[core.Node](t, eighth, "cluster/released-node.json"); !kube.Released(&node) {
		t.Errorf("today's code takes the taints %v for a person's, and would never remove them", node.Spec.Taints)
	}
}

func TestStoredDatabaseIsFenced(t *testing.T) {
	manifest := stored[map[string]any](t, eighth, "cluster/fenced-database.json")

	if !(cnpg.Database{Object: &kube.Object{Object: manifest}}).IsFenced() {
		t.Error("today's code would not say why the database is down")
	}
}

// bastide removes only its own rule from CoreDNS, and an estate with one node needs none.
func TestStoredRuleOfCoreDNSIsOwn(t *testing.T) {
	oneNode, _ := seventh.team(t)
	manager := bytes.TrimSpace(read(t, eighth.stored+"cluster/coredns-manager.txt"))
	deployment := fmt.Appendf(nil, `{"metadata":{"managedFields":[{"manager":%q,"fieldsV1":`+
		`{"f:spec":{"f:template":{"f:spec":{"f:topologySpreadConstraints":{}}}}}}]}}`, manager)

	change, err := spread.PlanDNS(t.Context(), serveKubernetes(t, answerJSON(deployment)), oneNode, kube.Owner{})
	check(t, err)

	if change != spread.DNSRemove {
		t.Errorf("the plan is %q, want %q", change, spread.DNSRemove)
	}
}
