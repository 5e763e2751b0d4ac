package restore

import (
	"os"
	"slices"

	"github.com/google/uuid"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// renewPods gives new UIDs to the pods of swapped volumes in a snapshot. A kubelet mounts a volume at a path that it
// makes from the pod's UID and the PersistentVolume's name. After a power loss it still unmounts the old volume there,
// and that can remove the mount of the new one.
//
// The pods are not dropped, because nothing would create a bare one again, and a StatefulSet that starts its pods in
// turn may never get its quorum.
func renewPods(f *os.File, keys snapshot.Keys, swapped []store.PointVolume) error {
	claims := map[string]bool{}
	var podFolders, claimFolders []string
	for _, v := range swapped {
		claims[v.Namespace+"/"+v.Claim] = true
		if !slices.Contains(podFolders, "pods/"+v.Namespace) {
			podFolders = append(podFolders, "pods/"+v.Namespace)
			claimFolders = append(claimFolders, "persistentvolumeclaims/"+v.Namespace)
		}
	}
	if len(claims) == 0 {
		return nil
	}
	uids := newUIDs{}
	err := keys.Rewrite(f, podFolders, func(o runtime.Object) bool {
		if pod, is := o.(*core.Pod); is && !hasEnded(pod) && mountsAny(pod, claims) {
			uids.renew(pod)
		}
		return true
	})
	if err != nil || len(uids) == 0 {
		return err
	}
	return keys.Rewrite(f, claimFolders, uids.followOwner)
}

func hasEnded(pod *core.Pod) bool {
	return pod.Status.Phase == core.PodSucceeded || pod.Status.Phase == core.PodFailed
}

func mountsAny(pod *core.Pod, claims map[string]bool) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v core.Volume) bool {
		return v.PersistentVolumeClaim != nil && claims[pod.Namespace+"/"+v.PersistentVolumeClaim.ClaimName] ||
			v.Ephemeral != nil && claims[pod.Namespace+"/"+pod.Name+"-"+v.Name]
	})
}

// newUIDs are those of pods, by their old ones.
type newUIDs map[types.UID]types.UID

func (n newUIDs) renew(pod *core.Pod) {
	n[pod.UID] = types.UID(uuid.NewString())
	pod.UID = n[pod.UID]
	pod.Status = core.PodStatus{Phase: core.PodPending, QOSClass: pod.Status.QOSClass}
	if len(pod.Spec.ResourceClaims) > 0 { // the scheduler reserves devices by UID
		pod.Spec.NodeName = ""
	}
}

// followOwner keeps a claim that a pod owns from the garbage collector.
func (n newUIDs) followOwner(o runtime.Object) (keep bool) {
	if claim, is := o.(*core.PersistentVolumeClaim); is {
		for i, owner := range claim.OwnerReferences {
			if uid, renewed := n[owner.UID]; renewed {
				claim.OwnerReferences[i].UID = uid
			}
		}
	}
	return true
}
