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
	claimKept      claimFate = iota
	claimRevived             // its deletion is cancelled, and its volume retained
	claimDeleted             // it is deleted with its namespace or its owner; its volume is retained
	claimEphemeral           // it is deleted with its pod, as intended
)

// pendingDeletions are the deletions of claims and volumes that were in progress when an etcd snapshot was taken. The
// restored cluster would complete them, and so delete the restored data.
type pendingDeletions struct {
	fates map[string]claimFate // by NAMESPACE/CLAIM
	keys  []string             // the etcd keys of the claims and PersistentVolumes to edit

	hasPolicy bool     // the etcd snapshot contains the admission policy of addons.storage.keepDeleted
	waiting   []string // the PersistentVolumes that it keeps
}

// findPendingDeletions reads the claims and volumes of an etcd snapshot, with their namespaces and owners.
func findPendingDeletions(f *os.File, keys snapshot.Keys) (p pendingDeletions, err error) {
	// The API server could not read an unreadable object either, so such an object deletes nothing.
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		p.hasPolicy = p.hasPolicy || key == "validatingadmissionpolicybindings/"+reclaim.PolicyName
		resource, _, _ := strings.Cut(key, "/")
		return slices.Contains([]string{"namespaces", "persistentvolumes", "persistentvolumeclaims"}, resource)
	})
	if err != nil {
		return p, err
	}

	graph := ownerGraph{byUID: map[types.UID]*kube.Object{}, namespaces: map[string]*kube.Object{},
		deleted: map[types.UID]bool{}}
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

// add records what would happen to a volume and its claim, and which of the two have to be edited.
func (p *pendingDeletions) add(volume *core.PersistentVolume, graph ownerGraph) {
	ref := volume.Spec.ClaimRef
	if ref == nil || ref.UID == "" {
		return
	}

	name := ref.Namespace + "/" + ref.Name
	claim := graph.byUID[ref.UID]
	keptByPolicy := p.hasPolicy && !reclaim.Retains(volume) && reclaim.OfDriver(volume)

	switch {
	case reclaim.IsMarked(volume), claim == nil && keptByPolicy:
		p.waiting = append(p.waiting, volume.Name)
	case claim == nil && reclaim.Retains(volume):
		return
	case claim == nil: // another claim may have its name by now
	case reclaim.Ephemeral(claim):
		p.fates[name] = claimEphemeral
		return
	case graph.losesParent(claim), slices.ContainsFunc(claim.GetOwnerReferences(), isPod):
		p.fates[name] = claimDeleted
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

// cancel edits a marked etcd snapshot, so that none of these deletions reaches a volume.
func (p pendingDeletions) cancel(f *os.File, keys snapshot.Keys) error {
	if len(p.keys) == 0 {
		return nil
	}

	return keys.Rewrite(f, p.keys, func(object runtime.Object) bool {
		if o, ok := object.(metav1.Object); ok {
			o.SetDeletionTimestamp(nil)
			o.SetDeletionGracePeriodSeconds(nil)
		}

		volume, ok := object.(*core.PersistentVolume)
		if !ok {
			return true
		}

		switch {
		case slices.Contains(p.waiting, volume.Name):
			reclaim.CancelExpiry(volume)
		case !reclaim.Retains(volume):
			reclaim.SetRetain(volume)
		}
		return true
	})
}

// mayGo reports whether Kubernetes is expected to delete a claim after the restore.
func (p pendingDeletions) mayGo(claim string) bool {
	return p.fates[claim] == claimDeleted || p.fates[claim] == claimEphemeral
}

// describe returns the sentences of the confirmation prompt about these claims.
func (p pendingDeletions) describe() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(p.fates)) {
		switch p.fates[name] {
		case claimRevived:
			lines = append(lines, "The claim "+name+" was being deleted then. bastide cancels that, and retains its volume")
		case claimDeleted:
			lines = append(lines, "The namespace or owner of the claim "+name+
				" was being deleted then, so the claim will be deleted again. bastide retains its volume")
		}
	}
	return lines
}

// ownerGraph contains some objects of an etcd snapshot, with all their owners.
type ownerGraph struct {
	byUID      map[types.UID]*kube.Object
	namespaces map[string]*kube.Object
	deleted    map[types.UID]bool // the cached results of willBeDeleted
}

// addWithOwners adds objects and all their owners to the graph. It finds the owners by their names, because an owner
// reference does not say under which etcd key its kind is stored.
func (g ownerGraph) addWithOwners(f *os.File, keys snapshot.Keys, objects []*kube.Object) (err error) {
	searched := sets.New[string]()
	for {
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

		names = names.Difference(searched)
		if names.Len() == 0 {
			return nil
		}
		searched = searched.Union(names)

		objects, _, err = snapshot.Objects(f, keys, func(key string) bool { return names.Has(path.Base(key)) })
		if err != nil {
			return err
		}
	}
}

// losesParent reports whether the namespace of an object, or each of its owners, is deleted or will be.
func (g ownerGraph) losesParent(o *kube.Object) bool {
	if namespace := g.namespaces[o.GetNamespace()]; namespace != nil && g.willBeDeleted(namespace.GetUID()) {
		return true
	}

	owners := o.GetOwnerReferences()
	oneIsKept := slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return !g.willBeDeleted(r.UID) })
	return len(owners) > 0 && !oneIsKept
}

// willBeDeleted reports whether an object is missing, is being deleted, or will be garbage collected.
func (g ownerGraph) willBeDeleted(uid types.UID) bool {
	if deleted, known := g.deleted[uid]; known {
		return deleted
	}

	g.deleted[uid] = false // references can form a cycle
	o := g.byUID[uid]
	g.deleted[uid] = o == nil || o.GetDeletionTimestamp() != nil || g.losesParent(o)
	return g.deleted[uid]
}
