package addons

import (
	"cmp"
	"context"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/workload/spread"
)

// waitsFor says what a plan has to wait for before an object is done. It is empty if there is nothing.
func waitsFor(ctx context.Context, api *kube.Client, o *kube.Object) string {
	return cmp.Or(lacksBesidesANode(ctx, api, o), unrolled(o))
}

// lacksBesidesANode is lacks, but accepts a Deployment whose second pod waits for a second node.
func lacksBesidesANode(ctx context.Context, api *kube.Client, o *kube.Object) string {
	text := lacks(o)
	if text != "" && spread.LacksOnlyANode(ctx, api, o) {
		return ""
	}
	return text
}

// lacks says why an object is not ready; it is empty for one that is. Services and claims
// may have nobody yet who provides for them, and a suspended Job is not meant to start.
func lacks(o *kube.Object) string {
	if text, own := edgeLacks(o); own {
		return text
	}
	suspended, _, _ := unstructured.NestedBool(o.Object, "spec", "suspend")
	if o.GetKind() == "Service" || o.GetKind() == "PersistentVolumeClaim" || (o.GetKind() == "Job" && suspended) {
		return ""
	}
	switch r, err := status.Compute(o); {
	case err != nil:
		return err.Error()
	case r.Status != status.CurrentStatus:
		return r.Message
	}
	return ""
}
