package restore

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/google/uuid"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/workload/cnpg"
)

// renewPods gives new UIDs to the pods of swapped volumes in an etcd snapshot. A kubelet mounts a volume at a path that
// it derives from the pod's UID and the PersistentVolume's name. After a power loss, it still unmounts the old volume
// there, and that can remove the mount of the new one.
//
// The pods are not dropped, because nothing would create a bare one again, and a StatefulSet that starts its pods in
// turn may never get its quorum.
func renewPods(f *os.File, keys snapshot.Keys, swapped []store.PointVolume) error {
	claims := map[string]bool{}
	var podFolders []string
	for _, v := range swapped {
		claims[v.Namespace+"/"+v.Claim] = true
		if !slices.Contains(podFolders, "pods/"+v.Namespace) {
			podFolders = append(podFolders, "pods/"+v.Namespace)
		}
	}
	if len(claims) == 0 {
		return nil
	}

	uids := newUIDs{}
	err := keys.Rewrite(f, podFolders, func(o runtime.Object) bool {
		if pod, ok := o.(*core.Pod); ok && !kube.Finished(*pod) && mountsAny(pod, claims) {
			uids.renew(pod)
		}
		return true
	})
	if err != nil {
		return err
	}
	if len(uids) == 0 {
		return nil
	}

	owned, err := uids.dependents(f, keys, podFolders)
	if err != nil {
		return err
	}
	if len(owned) == 0 {
		return nil
	}
	return keys.Rewrite(f, owned, uids.followOwner)
}

// isOfDatabase reports whether a claim is that of an instance, whose operator would take an empty volume for its data.
func isOfDatabase(claim *kube.Object) bool { return cnpg.ClusterOf(claim) != "" }

func mountsAny(pod *core.Pod, claims map[string]bool) bool {
	return slices.ContainsFunc(kube.ClaimsOf(pod), func(name string) bool { return claims[pod.Namespace+"/"+name] })
}

// newUIDs maps the old UIDs of pods to their new ones.
type newUIDs map[types.UID]types.UID

// renew gives a pod a new UID. A running pod that must not restart is marked as failed instead, as after a power loss,
// because with a new UID it would run again.
func (n newUIDs) renew(pod *core.Pod) {
	if pod.Spec.RestartPolicy == core.RestartPolicyNever && pod.Status.Phase == core.PodRunning {
		pod.Status = core.PodStatus{Phase: core.PodFailed, QOSClass: pod.Status.QOSClass, StartTime: pod.Status.StartTime,
			Reason: "Restored", Message: "The pod was running when the restore point was taken."}
		return
	}

	n[pod.UID] = types.UID(uuid.NewString())
	pod.UID = n[pod.UID]
	pod.Status = core.PodStatus{Phase: core.PodPending, QOSClass: pod.Status.QOSClass}
	if len(pod.Spec.ResourceClaims) > 0 { // the scheduler reserves devices by UID
		pod.Spec.NodeName = ""
	}
}

// ownedFolders are the etcd folders of the objects that a pod might own and need, by kind.
var ownedFolders = map[string]string{"PersistentVolumeClaim": "persistentvolumeclaims", "ConfigMap": "configmaps",
	"Secret": "secrets", "Service": "services/specs", "Pod": "pods"}

// dependents returns the etcd keys of the objects that the renewed pods own.
func (n newUIDs) dependents(f *os.File, keys snapshot.Keys, podFolders []string) (owned []string, err error) {
	kinds := slices.Collect(maps.Values(ownedFolders))
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		folder := path.Dir(key)
		return slices.Contains(kinds, path.Dir(folder)) && slices.Contains(podFolders, "pods/"+path.Base(folder))
	})
	if err != nil {
		return nil, err
	}

	for _, o := range objects {
		if slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return n[r.UID] != "" }) {
			owned = append(owned, path.Join(ownedFolders[o.GetKind()], o.GetNamespace(), o.GetName()))
		}
	}
	return owned, nil
}

// followOwner writes the new UIDs into the owner references of an object, so that it is not garbage collected.
func (n newUIDs) followOwner(object runtime.Object) (keep bool) {
	o, ok := object.(metav1.Object)
	if !ok {
		return true
	}

	owners := o.GetOwnerReferences()
	for i, owner := range owners {
		if uid := n[owner.UID]; uid != "" {
			owners[i].UID = uid
		}
	}
	o.SetOwnerReferences(owners)
	return true
}

// databaseClaims returns those of the swapped claims that might belong to a CloudNativePG database.
func databaseClaims(swapped []store.PointVolume) cnpg.Restored {
	claims := cnpg.Restored{}
	for _, v := range swapped {
		if cnpg.GuessCluster(v.Claim) != "" {
			claims[v.Namespace+"/"+v.Claim] = true
		}
	}
	return claims
}

// prepareDatabases lets each CloudNativePG database start with the primary that it had in the restore point, and fences
// those that archive their log.
func prepareDatabases(f *os.File, keys snapshot.Keys, swapped []store.PointVolume, warn func(string)) error {
	claims := databaseClaims(swapped)
	if len(claims) == 0 {
		return nil
	}

	return keys.RewriteJSON(f, []string{cnpg.StoredAt}, func(stored []byte) ([]byte, error) {
		return claims.PrepareStored(stored, warn)
	})
}

// describeFences returns a caution for each database that prepareDatabases will fence.
func describeFences(f *os.File, keys snapshot.Keys, swapped []store.PointVolume) (lines []string, _ error) {
	claims := databaseClaims(swapped)
	if len(claims) == 0 {
		return nil, nil
	}

	databases, _, err := snapshot.Objects(f, keys, func(key string) bool {
		return strings.HasPrefix(key, cnpg.StoredAt+"/")
	})
	// The readable databases are named even after an error.
	for _, o := range databases {
		if claims.SequenceOf(o).ComesBackFenced() {
			lines = append(lines, cnpg.FenceCaution(o))
		}
	}
	return lines, err
}
