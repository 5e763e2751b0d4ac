package remains

import (
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
)

// snapshotContent is what is read of a VolumeSnapshotContent.
type snapshotContent struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Snapshot core.ObjectReference `json:"volumeSnapshotRef"`
	} `json:"spec"`
	Status struct {
		Handle reclaim.Handle `json:"snapshotHandle"`
	} `json:"status"`
}

// inVolumes includes the volumes in use, or a namespace that was never deleted could look erased.
func (f facts) inVolumes() (all []Holder) {
	for _, v := range f.volumes {
		ref := v.Spec.ClaimRef
		owner, _ := f.ownerOf(reclaim.AnyHandleOf(&v).ID())
		switch {
		case ref != nil && ref.Namespace == f.namespace:
			all = append(all, Holder{Volume, v.Name, stateOf(&v), true, "the claim " + ref.Name})
		case owner == f.namespace:
			all = append(all, Holder{Volume, v.Name, stateOf(&v), false, "a backup shows that it had this volume"})
		case ref == nil && reclaim.OfDriver(&v):
			all = append(all, Holder{Volume, v.Name, stateOf(&v), false, "its PersistentVolume names no claim"})
		}
	}
	return all
}

func stateOf(v *core.PersistentVolume) string {
	switch {
	case v.Spec.ClaimRef == nil:
		return "available"
	case reclaim.IsWaiting(v) && !(reclaim.Waiting{PersistentVolume: *v}).KeptForever():
		return "waiting"
	}
	return map[reclaim.State]string{reclaim.InUse: "in-use", reclaim.Deleting: "deleting",
		reclaim.Retained: "retained", reclaim.Replaced: "replaced"}[reclaim.StateOf(v)]
}

func (f facts) inSnapshots() (all []Holder) {
	for _, c := range f.contents {
		if ref := c.Spec.Snapshot; ref.Namespace == f.namespace {
			all = append(all, Holder{Kind: Snapshot, ID: c.Name, Certain: true, What: "the VolumeSnapshot " + ref.Name})
		}
	}
	return all
}

// withoutObject finds what is left at Scaleway after its object was deleted, which alone named its namespace.
func (f facts) withoutObject() (all []Holder) {
	inCluster := map[string]bool{}
	for _, v := range f.volumes {
		inCluster[reclaim.AnyHandleOf(&v).ID()] = true
	}
	for _, c := range f.contents {
		inCluster[c.Status.Handle.ID()] = true
	}

	for _, it := range f.atScaleway {
		if inCluster[it.CloudID] {
			continue
		}

		kind, object := Volume, "PersistentVolume"
		if it.Kind == blueprint.KindClusterSnapshot {
			kind, object = Snapshot, "VolumeSnapshotContent"
		}
		owner, _ := f.ownerOf(it.CloudID) // another owner proves nothing, because a restore can move a volume
		all = append(all, Holder{kind, it.Zone + "/" + it.CloudID, "orphaned", owner == f.namespace,
			it.Name + " at Scaleway, which has no " + object})
	}
	return all
}
