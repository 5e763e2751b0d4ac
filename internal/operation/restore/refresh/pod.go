package refresh

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
)

// The pod of maintain leaves the snapshot, whatever today's file says. It would prune by an old file, and in a drill or
// after a rebuild it would have the keys and the receivers of another estate. Its add-on brings it back.

const (
	podSecret  = "scaleway-" + estate.MaintainName
	pullSecret = estate.MaintainPod + "-pull"
)

var podFolders = []string{
	"deployments/kube-system/" + estate.MaintainPod, "replicasets/kube-system", "pods/kube-system",
	"leases/kube-system/" + estate.MaintainPod, "secrets/kube-system/" + estate.MaintainPod,
	"secrets/kube-system/" + podSecret, "secrets/kube-system/" + pullSecret,
}

// ofMaintain says whether an object of those folders belongs to the pod.
func ofMaintain(object runtime.Object) bool {
	o, named := object.(metav1.Object)
	return named && (o.GetName() == estate.MaintainPod || o.GetName() == pullSecret ||
		(o.GetName() == podSecret && appliedFields(o) != nil) || o.GetLabels()["app"] == estate.MaintainPod)
}
