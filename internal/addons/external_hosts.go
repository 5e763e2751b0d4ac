package addons

import (
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// noteExternalRecord tells the user to delete the record of an external host whose Certificate goes. The file no longer
// has the host, so only that object's annotation says who keeps the record.
func noteExternalRecord(o *plan.Observed, deleted *kube.Object) {
	if deleted.GetKind() == "Certificate" && deleted.GetAnnotations()["bastide/dns"] == "external" {
		o.Detail = append(o.Detail,
			deleted.GetName()+" is no longer served; delete or change its record at its DNS provider")
	}
}
