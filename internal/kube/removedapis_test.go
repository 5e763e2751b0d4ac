package kube

import (
	"fmt"
	"testing"
)

// The lines are those of a real API server.
//
//nolint:lll // it has long lines of data
func TestRemovedAPIsInUse(t *testing.T) {
	const metrics = `# TYPE apiserver_requested_deprecated_apis gauge
apiserver_requested_deprecated_apis{group="",removed_release="",resource="componentstatuses",subresource="",version="v1"} 1
apiserver_requested_deprecated_apis{group="flowcontrol.apiserver.k8s.io",removed_release="1.32",resource="flowschemas",subresource="",version="v1beta3"} 1
apiserver_requested_deprecated_apis{group="flowcontrol.apiserver.k8s.io",removed_release="1.32",resource="flowschemas",subresource="status",version="v1beta3"} 1
apiserver_request_total{code="200"} 1
`
	for version, want := range map[string]string{"v1.31.14": "[]", "v1.32.0": "[flowcontrol.apiserver.k8s.io/v1beta3 flowschemas]",
		"v1.36.3": "[flowcontrol.apiserver.k8s.io/v1beta3 flowschemas]"} {
		gone := func(release string) bool { return version >= "v"+release }
		if got := fmt.Sprint(requestedAPIs(metrics, gone)); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
}
