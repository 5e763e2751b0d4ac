package talos

import (
	"encoding/json"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// FuzzKubernetesNodes: a Kubernetes API that answers strangely.
func FuzzKubernetesNodes(f *testing.F) {
	for _, seed := range []string{`{"items":[null]}`, `{"items":[{"metadata":{"name":"a","labels":null},"status":{"conditions":[null,{"type":"Ready","status":"True"}],"addresses":[null]}}],"metadata":{"continue":"x"}}`,
		`{}`, `[]`, `{"items":{}}`, `{"items":[{"metadata":null,"spec":null,"status":null}]}`,
		`{"items":[{"metadata":{"managedFields":[null,{"fieldsV1":{"f:spec":{"f:unschedulable":null}}}]},"spec":{"unschedulable":true}}]}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(_ *testing.T, body []byte) {
		var page struct{ Items []core.Node }
		if json.Unmarshal(body, &page) != nil {
			return
		}
		for _, item := range page.Items {
			_ = kube.NodeOf(item)
		}
	})
}
