package restore

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// swap describes the edits to the etcd snapshot of a restore point. They are made before etcd starts, so that no
// immutable field, finalizer or reclaim policy prevents them, and no pod sees an old value.
type swap struct {
	volumes map[string]reclaim.Handle    // by the name of the PersistentVolume
	secrets map[string]map[string][]byte // the current passwords, by NAMESPACE/NAME and key
	// retains says that the driver must not delete the volumes that are not swapped.
	retains bool
	// fences says that those are another estate's, so no pod may use them.
	fences bool
}

func (s swap) folders() []string {
	folders := []string{"persistentvolumes", "volumeattachments", "minions"}
	for name := range s.secrets {
		folders = append(folders, "secrets/"+name)
	}
	return folders
}

// edit applies the swap to one object. It also removes the attachments of the storage driver's volumes, because the
// restore detaches them all.
func (s swap) edit(object runtime.Object) (keep bool) {
	ofDriver := func(name core.UniqueVolumeName) bool {
		return strings.HasPrefix(string(name), "kubernetes.io/csi/"+reclaim.Driver+"^")
	}

	switch o := object.(type) {
	case *storage.VolumeAttachment:
		return o.Spec.Attacher != reclaim.Driver
	case *core.Secret:
		if o.Data != nil {
			maps.Copy(o.Data, s.secrets[o.Namespace+"/"+o.Name])
		}
	case *core.Node:
		o.Status.VolumesInUse = slices.DeleteFunc(o.Status.VolumesInUse, ofDriver)
		o.Status.VolumesAttached = slices.DeleteFunc(o.Status.VolumesAttached, func(v core.AttachedVolume) bool {
			return ofDriver(v.Name)
		})
	case *core.PersistentVolume:
		if to, swapped := s.volumes[o.Name]; swapped && o.Spec.CSI != nil {
			to.SetOn(o)
			moveToZone(o.Spec.NodeAffinity, to.Zone())
		} else if s.retains && reclaim.OfDriver(o) {
			s.retain(o)
		}
	}
	return true
}

// oldEstateLabel is a label that no node has, so no pod can use a volume that requires it.
const oldEstateLabel = "bastide/old-estate"

// retain keeps a volume from being deleted. It also keeps pods away from a volume of another estate, because after a
// failed attachment, the storage driver would detach it from whichever server uses it.
func (s swap) retain(v *core.PersistentVolume) {
	reclaim.RetainUnmarked(v)
	if s.fences {
		reclaim.Unmark(v) // this estate must not offer to delete it
		nowhere := []core.NodeSelectorRequirement{{Key: oldEstateLabel, Operator: core.NodeSelectorOpExists}}
		v.Spec.NodeAffinity = &core.VolumeNodeAffinity{
			Required: &core.NodeSelector{NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: nowhere}}}}
	}
}

func moveToZone(affinity *core.VolumeNodeAffinity, zone string) {
	if affinity == nil || affinity.Required == nil {
		return
	}

	for _, term := range affinity.Required.NodeSelectorTerms {
		for i, rule := range term.MatchExpressions {
			isZone := rule.Key == reclaim.ZoneLabel || rule.Key == core.LabelTopologyZone
			if isZone && rule.Operator == core.NodeSelectorOpIn {
				term.MatchExpressions[i].Values = []string{zone}
			}
		}
	}
}

// otherVolumes returns the claims of the storage driver's volumes that are in the etcd snapshot, but not in its restore
// point. A volume without a claim is listed with its own name. It refuses a record that does not match the snapshot.
func otherVolumes(etcd *Data, keys snapshot.Keys, p store.Point) (claimByID map[string]string, err error) {
	objects, _, err := snapshot.Objects(etcd.file, keys, isVolumeOrClaim)
	if err != nil {
		return nil, err
	}

	exists := map[string]bool{}
	for _, o := range objects {
		exists[string(o.GetUID())] = true
	}

	idByName := map[string]string{}
	claimByID = map[string]string{}
	for _, o := range objects {
		handle, ofDriver := reclaim.HandleIn(o)
		if !ofDriver {
			continue
		}
		idByName[o.GetName()] = handle.ID()

		ref, _, _ := unstructured.NestedStringMap(o.Object, "spec", "claimRef")
		phase, _, _ := unstructured.NestedString(o.Object, "status", "phase")
		if phase != string(core.VolumeBound) || !exists[ref["uid"]] {
			ref = nil // that claim may have another volume by now
		}
		claimByID[handle.ID()] = cmp.Or(path.Join(ref["namespace"], ref["name"]), o.GetName())
	}

	for _, v := range p.Volumes {
		if idByName[v.Volume] != v.VolumeID {
			return nil, outcome.Refuse("nothing was restored", "the record of the point "+p.ID+" names a volume of "+
				v.Namespace+"/"+v.Claim+" that its etcd snapshot lacks", "choose another restore point")
		}
		delete(claimByID, v.VolumeID)
	}
	return claimByID, nil
}
