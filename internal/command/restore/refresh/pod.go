package refresh

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
)

// The maintenance pod is removed from the etcd snapshot, whatever the current file says. It would prune by an old file,
// and in a drill or after a rebuild it would use the keys and the receivers of another estate. Its add-on recreates it.

const (
	podSecret  = "scaleway-" + estate.MaintainName
	pullSecret = estate.MaintainPod + "-pull"
)

var podFolders = []string{
	"deployments/kube-system/" + estate.MaintainPod, "replicasets/kube-system", "pods/kube-system",
	"leases/kube-system/" + estate.MaintainPod, "secrets/kube-system/" + estate.MaintainPod,
	"secrets/kube-system/" + podSecret, "secrets/kube-system/" + pullSecret,
}

// ofMaintain reports whether an object in podFolders belongs to the maintenance pod.
func ofMaintain(object runtime.Object) bool {
	o, ok := object.(metav1.Object)
	if !ok {
		return false
	}

	hasItsName := o.GetName() == estate.MaintainPod || o.GetName() == pullSecret
	isItsAPIKey := o.GetName() == podSecret && appliedFields(o) != nil
	hasItsLabel := o.GetLabels()["app"] == estate.MaintainPod
	return hasItsName || isItsAPIKey || hasItsLabel
}
