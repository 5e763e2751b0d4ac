package cnpg

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

// LongestShutdown is how long after the others an instance might stop: twice the operator's default of stopDelay.
const LongestShutdown = time.Hour

func kindOf(o *kube.Object) string { return o.GroupVersionKind().GroupKind().String() }

// IsDatabase reports whether an object is a Cluster of CloudNativePG.
func IsDatabase(o *kube.Object) bool { return kindOf(o) == Kind }

// Controls reports whether the operator controls an object.
func Controls(o metav1.Object) bool {
	owner := metav1.GetControllerOf(o)
	return owner != nil && strings.HasPrefix(owner.APIVersion, Group+"/")
}

// IsEndedBackup reports whether an object requests a backup that the operator has completed or given up.
func IsEndedBackup(o *kube.Object) bool {
	phase, _, _ := unstructured.NestedString(o.Object, "status", "phase")
	return kindOf(o) == "Backup."+Group && (phase == "completed" || phase == "failed")
}
