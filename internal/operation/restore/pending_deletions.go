package restore

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/talos/snapshot"
)

// claimFate says what a restore does about a claim that Kubernetes would delete after the start of etcd.
type claimFate int

const (
	claimStays     claimFate = iota
	claimRevived             // its deletion is cancelled, and its volume retained
	claimGoes                // with its namespace or its owner; its volume is retained
	claimEphemeral           // it ends with its pod, as it is meant to
)

// pendingDeletions are the deletions of claims and volumes that were under way when a snapshot was taken. The restored
// cluster would complete them, and so delete the restored data.
type pendingDeletions struct {
	fates map[string]claimFate // by NAMESPACE/CLAIM
	keys  []string             // of the claims and PersistentVolumes to edit

	holds   bool     // the snapshot has the admission policy of addons.storage.keepDeleted
	waiting []string // the PersistentVolumes that it keeps
}

// findPendingDeletions reads the claims and volumes of a snapshot, with their namespaces and owners.
func findPendingDeletions(f *os.File, keys snapshot.Keys) (p pendingDeletions, err error) {
	// The API server could not read an unreadable object either, so such an object deletes nothing.
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		p.holds = p.holds || key == "validatingadmissionpolicybindings/"+reclaim.PolicyName
		resource, _, _ := strings.Cut(key, "/")
		return slices.Contains([]string{"namespaces", "persistentvolumes", "persistentvolumeclaims"}, resource)
	})
	if err != nil {
		return p, err
	}

	graph := ownerGraph{byUID: map[types.UID]*kube.Object{}, namespaces: map[string]*kube.Object{},
		going: map[types.UID]bool{}}
	if err := graph.addWithOwners(f, keys, objects); err != nil {
		return p, err
	}

	p.fates = map[string]claimFate{}
	for _, o := range objects {
		if o.GetKind() != "PersistentVolume" {
			continue
		}

		var volume core.PersistentVolume
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &volume); err != nil {
			return p, err
		}
		p.add(&volume, graph)
	}
	return p, nil
}

func (p *pendingDeletions) add(volume *core.PersistentVolume, graph ownerGraph) {
	ref := volume.Spec.ClaimRef
	if ref == nil || ref.UID == "" {
		return
	}

	name := ref.Namespace + "/" + ref.Name
	switch claim := graph.byUID[ref.UID]; {
	case reclaim.IsMarked(volume), claim == nil && p.holds && !reclaim.Retains(volume) && reclaim.OfDriver(volume):
		p.waiting = append(p.waiting, volume.Name)
	case claim == nil && reclaim.Retains(volume):
		return
	case claim == nil: // another claim may have its name by now
	case reclaim.Ephemeral(claim):
		p.fates[name] = claimEphemeral
		return
	case graph.losesParent(claim), slices.ContainsFunc(claim.GetOwnerReferences(), isPod):
		p.fates[name] = claimGoes
	case claim.GetDeletionTimestamp() != nil:
		p.fates[name] = claimRevived
		p.keys = append(p.keys, "persistentvolumeclaims/"+name)
	default:
		return
	}
	p.keys = append(p.keys, "persistentvolumes/"+volume.Name)
}

// isPod recognises the owner that a StatefulSet gives to the claim of a replica which it is about to remove.
func isPod(owner metav1.OwnerReference) bool { return owner.Kind == "Pod" }

// cancel edits a marked snapshot, so that none of these deletions reaches a volume.
func (p pendingDeletions) cancel(f *os.File, keys snapshot.Keys) error {
	if len(p.keys) == 0 {
		return nil
	}

	return keys.Rewrite(f, p.keys, func(object runtime.Object) bool {
		if o, is := object.(metav1.Object); is {
			o.SetDeletionTimestamp(nil)
			o.SetDeletionGracePeriodSeconds(nil)
		}
		switch volume, is := object.(*core.PersistentVolume); {
		case is && slices.Contains(p.waiting, volume.Name):
			reclaim.CancelExpiry(volume)
		case is && !reclaim.Retains(volume):
			reclaim.SetRetain(volume)
		}
		return true
	})
}

// mayGo reports whether Kubernetes is expected to delete a claim after the restore.
func (p pendingDeletions) mayGo(claim string) bool {
	return p.fates[claim] == claimGoes || p.fates[claim] == claimEphemeral
}

// describe returns the sentences of the question about these claims.
func (p pendingDeletions) describe() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(p.fates)) {
		if p.fates[name] == claimRevived {
			lines = append(lines, "The claim "+name+" was being deleted then. bastide cancels that, and retains its volume")
		}
		if p.fates[name] == claimGoes {
			lines = append(lines, "The namespace or owner of the claim "+name+
				" was being deleted then, so the claim will be deleted again. bastide retains its volume")
		}
	}
	return lines
}

// ownerGraph has some objects of a snapshot, with all their owners.
type ownerGraph struct {
	byUID      map[types.UID]*kube.Object
	namespaces map[string]*kube.Object
	going      map[types.UID]bool // the answers of goes
}

// addWithOwners finds owners by their names, because a reference does not tell the key of its kind in etcd.
func (g ownerGraph) addWithOwners(f *os.File, keys snapshot.Keys, objects []*kube.Object) (err error) {
	searched := sets.New[string]()
	for err == nil {
		names := sets.New[string]()
		for _, o := range objects {
			g.byUID[o.GetUID()] = o
			if o.GetKind() == "Namespace" {
				g.namespaces[o.GetName()] = o
			}
			for _, owner := range o.GetOwnerReferences() {
				names.Insert(owner.Name)
			}
		}

		if names = names.Difference(searched); names.Len() == 0 {
			return nil
		}
		searched = searched.Union(names)
		objects, _, err = snapshot.Objects(f, keys, func(key string) bool { return names.Has(path.Base(key)) })
	}
	return err
}

// losesParent reports whether the namespace of an object, or each of its owners, is gone or on its way out.
func (g ownerGraph) losesParent(o *kube.Object) bool {
	if namespace := g.namespaces[o.GetNamespace()]; namespace != nil && g.goes(namespace.GetUID()) {
		return true
	}

	owners := o.GetOwnerReferences()
	oneStays := slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return !g.goes(r.UID) })
	return len(owners) > 0 && !oneStays
}

func (g ownerGraph) goes(uid types.UID) bool {
	if _, known := g.going[uid]; !known {
		g.going[uid] = false // references can form a cycle
		o := g.byUID[uid]
		g.going[uid] = o == nil || o.GetDeletionTimestamp() != nil || g.losesParent(o)
	}
	return g.going[uid]
}
