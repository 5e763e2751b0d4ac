package refresh

import (
	"os"
	"strings"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/estate"
	"bastide/internal/talos/snapshot"
)

// Moved reports whether the controllers and jobs in an etcd snapshot worked in another project or region than the
// estate's.
func Moved(e *estate.Estate, f *os.File, keys snapshot.Keys) (moved bool, err error) {
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		return key == "deployments/kube-system/scaleway-cloud-controller" ||
			key == "deployments/kube-system/scaleway-storage-controller" || key == "cronjobs/kube-system/etcd-backup"
	})
	if err != nil {
		return false, err
	}

	for _, o := range objects {
		if appliedFields(o) == nil {
			continue
		}

		typed, err := scheme.Scheme.ConvertToVersion(o, o.GroupVersionKind().GroupVersion())
		if err != nil {
			return false, err
		}

		switch t := typed.(type) {
		case *apps.Deployment:
			moved = moved || worksElsewhere(e, t.Spec.Template.Spec)
		case *batch.CronJob:
			moved = moved || worksElsewhere(e, t.Spec.JobTemplate.Spec.Template.Spec)
		}
	}
	return moved, nil
}

// worksElsewhere reports whether a pod's environment variables name another project or region.
func worksElsewhere(e *estate.Estate, pod core.PodSpec) bool {
	current := map[string]string{
		"SCW_DEFAULT_PROJECT_ID": e.Scaleway.Project, "AWS_ACCESS_KEY_ID": "$(SCW_ACCESS_KEY)@" + e.Scaleway.Project,
		"SCW_DEFAULT_REGION": e.Scaleway.Region, "AWS_REGION": e.Scaleway.Region,
	}

	for v, value := range variables(pod) {
		if want, known := current[v.name]; known && value != "" && !strings.EqualFold(value, want) {
			return true
		}
	}
	return false
}
