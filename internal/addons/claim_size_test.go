package addons

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
)

func TestRefusalsLeadToTheWantedSize(t *testing.T) {
	const size = "spec: {resources: {requests: {storage: %dGi}}}"
	const claim = "{apiVersion: v1, kind: PersistentVolumeClaim, " + size + "}"
	const set = "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop}, " +
		"spec: {replicas: 2, volumeClaimTemplates: [{metadata: {name: data}, " + size + "}]}}"
	sized := func(text string, gibibytes int) *kube.Object {
		o := &kube.Object{}
		if err := yaml.Unmarshal(fmt.Appendf(nil, text, gibibytes), o); err != nil {
			t.Fatal(err)
		}
		return o
	}

	if do := replaceByHand(sized(set, 8), sized(set, 5)).Text; !strings.Contains(do, "data-db-0 data-db-1") || !strings.Contains(do, "8Gi") {
		t.Errorf("a larger template: %s", do)
	}
	if do := replaceByHand(sized(set, 5), sized(set, 8)).Text; strings.Contains(do, "patch") {
		t.Errorf("a smaller template: %s", do)
	}
	if do := keepClaimSize(sized(claim, 5), sized(claim, 8)).Text; !strings.Contains(do, "8Gi") {
		t.Errorf("a claim that has grown: %s", do)
	}
}
