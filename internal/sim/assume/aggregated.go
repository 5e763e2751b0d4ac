package assume

import (
	"context"
	"io"
	"net/http"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

const (
	registrationGroup = "apiregistration.k8s.io"
	apiServices       = "/apis/" + registrationGroup + "/v1/apiservices"
)

// aggregatedAPIsOf finds the APIServices that name a Service.
func aggregatedAPIsOf(ctx context.Context, c *kube.Client, s service) (out []caller, _ error) {
	all, err := kube.Items[webhookOwner](ctx, c, apiServices)
	if err != nil {
		return nil, err
	}

	for _, api := range all {
		if api.Spec.Service == s {
			out = append(out, caller{group: registrationGroup, resource: "apiservices", meta: api.Metadata,
				caBundle: api.Spec.CABundle, trustsAll: api.Spec.InsecureSkipTLSVerify})
		}
	}
	return out, nil
}

// answerAggregated plays an aggregated API that has no kinds. Its discovery has to succeed, because Kubernetes
// otherwise never finishes deleting a namespace.
func answerAggregated(to io.Writer, path string, note func(kind string)) error {
	version, inGroup := strings.CutPrefix(path, "/apis/")
	if !inGroup { // the API server can do without OpenAPI and aggregated discovery
		return reply(to, http.StatusNotFound, nil)
	}

	if strings.Count(version, "/") != 1 {
		refusal := apierrors.NewServiceUnavailable("the simulated region runs no containers, so this API has no objects")
		refusal.ErrStatus.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
		return replyJSON(to, http.StatusServiceUnavailable, refusal.ErrStatus)
	}

	if !strings.HasPrefix(version, "metrics.k8s.io/") { // nearly every estate has it, and nobody can apply its kinds
		note(resourceList)
	}
	return replyJSON(to, http.StatusOK, metav1.APIResourceList{
		TypeMeta:     metav1.TypeMeta{APIVersion: "v1", Kind: resourceList},
		GroupVersion: version,
		APIResources: []metav1.APIResource{},
	})
}
