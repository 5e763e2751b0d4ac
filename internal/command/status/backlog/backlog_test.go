package backlog

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bastide/internal/kube"
)

func ago(minutes int) string {
	return time.Now().Add(-time.Duration(minutes) * time.Minute).Format(time.RFC3339)
}

func event(source, reason, message string, first, last int) string {
	return fmt.Sprintf(`{"metadata": {"namespace": "default"}, "involvedObject": {"uid": "u"}, "source": {"component": %q},
		"reason": %q, "message": %q, "firstTimestamp": %q, "lastTimestamp": %q}`, source, reason, message, ago(first), ago(last))
}

func request(minutes int, status string) string {
	return fmt.Sprintf(`{"metadata": {"name": "r", "creationTimestamp": %q}, "spec": {"username": "system:node:web-1"}, "status": {%s}}`,
		ago(minutes), status)
}

func TestOnlyLastingFailuresAtUndoneWorkCount(t *testing.T) {
	const (
		object  = `{"metadata": {"namespace": "default", "name": "x", "uid": "u"}, `
		service = object + `"spec": {"type": "LoadBalancer"}}`
		pending = object + `"spec": {}}`
		growing = object + `"spec": {"volumeName": "v", "resources": {"requests": {"storage": "2G"}}}, "status": {"capacity": {"storage": "1G"}}}`
	)
	unsynced := event("service-controller", "SyncLoadBalancerFailed", "insufficient permissions", 60, 3)
	synced := func(at int) string { return "," + event("service-controller", "EnsuredLoadBalancer", "", at, at) }
	unprovisioned := func(first, last int) string {
		return event("csi.scaleway.com_pod", "ProvisioningFailed", "quota exceeded(s)", first, last)
	}
	ungrown := event("external-resizer csi.scaleway.com", "VolumeResizeFailed", "too\nlarge", 9, 1)

	for name, c := range map[string]struct {
		read                  reader
		events, objects, want string
	}{
		"a Service":          {balancers.read, unsynced + synced(70), service, "iam ENV cloud-controller | sh"},
		"synced since":       {balancers.read, unsynced + synced(2), service, ""},
		"synced just before": {balancers.read, unsynced + synced(4), service, ""},
		"a claim":            {newVolumes.read, unprovisioned(9, 1), pending, "default/x: quota exceeded(s); ask Scaleway"},
		"first tries":        {newVolumes.read, unprovisioned(2, 1), pending, ""},
		"no longer tried":    {newVolumes.read, unprovisioned(50, 40), pending, ""},
		"bound since":        {newVolumes.read, unprovisioned(9, 1), growing, ""},
		"deleted since":      {newVolumes.read, unprovisioned(9, 1), "", ""},
		"another driver":     {newVolumes.read, event("nfs", "ProvisioningFailed", "no", 9, 1), pending, ""},
		"a tenant's event":   {newVolumes.read, strings.Replace(unprovisioned(9, 1), "default", "acme", 1), pending, ""},
		"not grown":          {largerVolumes.read, ungrown, growing, "too large"},
		"grown since":        {largerVolumes.read, ungrown, strings.Replace(growing, "1G", "2G", 1), ""},
		"not deleted": {oldVolumes.read, event("csi.scaleway.com_pod", "VolumeFailedDelete", "denied authentication", 9, 1),
			`{"metadata": {"name": "v", "uid": "u"}, "status": {"phase": "Released"}}`, "storage --new-key"},
		"not approved":   {readCertificateRequests, "", request(16, "") + "," + request(1, ""), "web-1 gets no certificate"},
		"approved since": {readCertificateRequests, "", request(16, "") + "," + request(9, `"certificate": "eA=="`), ""},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				items := c.objects
				if strings.HasSuffix(r.URL.Path, "/events") {
					items = c.events
				}
				w.Header().Set("Content-Type", "application/json")
				_, _ = fmt.Fprintf(w, `{"items": [%s]}`, items)
			}))
			defer server.Close()
			api, err := kube.New(server.URL, server.Client().Transport, time.Hour)
			if err != nil {
				t.Fatal(err)
			}

			found, err := c.read(t.Context(), api)
			if err != nil || (len(found) == 0) != (c.want == "") || !strings.Contains(fmt.Sprint(found), c.want) {
				t.Errorf("%v, %v; want %q", found, err, c.want)
			}
		})
	}
}
