package refresh

import (
	"os"

	apps "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/talos/snapshot"
)

// Moved says whether the controllers in a snapshot worked in another project or region than the estate's.
func Moved(e *estate.Estate, f *os.File, keys snapshot.Keys) (bool, error) {
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		return key == "deployments/kube-system/scaleway-cloud-controller" ||
			key == "deployments/kube-system/scaleway-storage-controller"
	})
	today := map[string]string{"SCW_DEFAULT_PROJECT_ID": e.Scaleway.Project, "SCW_DEFAULT_REGION": e.Scaleway.Region}
	for _, o := range objects {
		var d apps.Deployment
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &d); err != nil {
			return false, err
		}
		for v, value := range variables(d.Spec.Template.Spec) {
			if want, ofPlace := today[v.name]; ofPlace && value != "" && value != want {
				return true, nil
			}
		}
	}
	return false, err
}
