package addons

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/plan"
)

// noteExternalRecord tells the user to delete the record of an external host whose Certificate goes. The file no longer
// has the host, so only that object's annotation says who keeps the record.
func noteExternalRecord(o *plan.Observed, deleted *kube.Object) {
	if deleted.GetKind() != "Certificate" || deleted.GetAnnotations()["bastide/dns"] != "external" {
		return
	}

	host := deleted.GetName()
	if names, _, _ := unstructured.NestedStringSlice(deleted.Object, "spec", "dnsNames"); len(names) > 0 {
		host = names[0] // that of a wildcard has another name
	}
	o.Detail.Note(host + " is no longer served; delete or change its record at its DNS provider")
}
