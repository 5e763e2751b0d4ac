package namespace

import (
	"os"
	"path"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/addons"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// Content is what an etcd snapshot contains of one namespace.
type Content struct {
	Snapshot string // its ID
	Taken    time.Time

	namespace  *kube.Object
	objects    []*kube.Object          // those that are worth creating again, in the order of their stages
	volumes    map[string]*kube.Object // the PersistentVolumes of the cluster, by name
	finished   []string                // Jobs that are left out
	backups    []string                // requests for a backup that are left out
	unreadable []string
	order      order
	named      []string // PersistentVolumes that take the place of those in the snapshot
	only       []string // see Only

	inventories []*kube.Object // of the add-ons
}

// Read reads a namespace from an etcd snapshot. It returns nil if the etcd snapshot lacks the namespace, or was taken
// while the namespace was being deleted.
func Read(f *os.File, keys snapshot.Keys, id, name string) (*Content, error) {
	all, unreadable, err := snapshot.Objects(f, keys, func(key string) bool {
		folder := path.Dir(key)
		namespaced := strings.HasSuffix(folder, "/"+name) && !strings.HasPrefix(key, "events/")
		inventory := folder == "configmaps/"+metav1.NamespaceSystem && addons.IsInventory(path.Base(key))
		return key == "namespaces/"+name || folder == "persistentvolumes" || namespaced || inventory
	})
	if err != nil {
		return nil, err
	}

	c := contentOf(all, name)
	if c == nil {
		return nil, nil
	}
	c.Snapshot = id
	c.unreadable = unreadable
	return c, nil
}

// contentOf chooses the objects to restore, and sorts them by stage. It returns nil in the same cases as Read.
func contentOf(all []*kube.Object, name string) *Content {
	c := &Content{volumes: map[string]*kube.Object{}, order: orderOf(all)}
	leftOut := map[types.UID]bool{}
	for _, o := range all {
		switch {
		case kindOf(o) == "Namespace":
			c.namespace = o
		case kindOf(o) == "PersistentVolume":
			c.volumes[o.GetName()] = o
		case isInventory(o) && name != metav1.NamespaceSystem:
			c.inventories = append(c.inventories, o)
		case o.GetNamespace() != name: // a kind without namespaces can have this name
		case servesPaused(o, all):
			c.objects = append(c.objects, o)
		case passesOnOwner(o): // its operator creates it again, and its claims are restored
		case takenBackup(o):
			c.backups = append(c.backups, nameOf(o))
		case derived(o) || (o.GetDeletionTimestamp() != nil && !isClaim(o)): // a deleted claim serves until its pod ends
			leftOut[o.GetUID()] = true
		case finishedJob(o) && !returnsFinished(o): // what it owns is restored, because that can be its result
			c.finished = append(c.finished, o.GetName())
		default:
			c.objects = append(c.objects, o)
		}
	}

	if c.namespace == nil || c.namespace.GetDeletionTimestamp() != nil {
		return nil
	}

	c.objects = slices.DeleteFunc(c.objects, func(o *kube.Object) bool {
		owners := o.GetOwnerReferences()
		keepsAnOwner := slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return !leftOut[r.UID] })
		return len(owners) > 0 && !keepsAnOwner
	})

	slices.SortStableFunc(c.objects, c.order.compare)
	return c
}

// Unused reports whether the namespace contains only what Kubernetes and bastide put there, as it does after up has
// recreated a tenant's namespace.
func (c *Content) Unused() bool {
	return len(c.unreadable)+len(c.only) == 0 && !slices.ContainsFunc(c.objects, func(o *kube.Object) bool {
		return !managedBy(o, kube.Manager) && !isDefaultAccount(o)
	})
}

// HalfRestored reports whether the etcd snapshot was taken during a restore of the namespace.
func (c *Content) HalfRestored() bool { return progressOf(c.namespace).Run != "" }

// Claims returns the PersistentVolumeClaims, each with the volume that it had, if any.
func (c *Content) Claims() (all []store.PointVolume) {
	for _, o := range c.objects {
		if !isClaim(o) {
			continue
		}

		claim := store.PointVolume{Namespace: o.GetNamespace(), Claim: o.GetName(), Volume: volumeOf(o)}
		if v := c.volumes[claim.Volume]; v != nil {
			handle, _ := reclaim.HandleIn(v)
			claim.VolumeID = handle.ID()
		}
		all = append(all, claim)
	}
	return all
}

// derived reports whether a controller recreates the object from others, or the object has ended. Such objects are not
// restored. So rollouts lose their history, and all pods of a StatefulSet get its newest template, even if a partition
// had held some back.
func derived(o *kube.Object) bool {
	controlled := metav1.GetControllerOf(o) != nil
	switch kindOf(o) {
	case "Lease.coordination.k8s.io", "CiliumEndpoint.cilium.io", "Order.acme.cert-manager.io",
		"Challenge.acme.cert-manager.io", "CertificateRequest.cert-manager.io":
		return true
	case "Pod":
		phase := object.Text(o, "status", "phase")
		return controlled || phase == "Succeeded" || phase == "Failed"
	case "ReplicaSet.apps", "ControllerRevision.apps", "EndpointSlice.discovery.k8s.io":
		return controlled
	case "Job.batch":
		return controlled && metav1.GetControllerOf(o).Kind == "CronJob"
	case "HorizontalPodAutoscaler.autoscaling": // KEDA refuses a ScaledObject if it finds one that has no owner
		return controlled && metav1.GetControllerOf(o).Kind == "ScaledObject"
	case "Service": // CloudNativePG deletes those without an owner
		return controlledByDatabase(o)
	case "Endpoints":
		return managedBy(o, "kube-controller-manager")
	case "ConfigMap":
		return o.GetName() == "kube-root-ca.crt"
	}
	return false
}

// servesPaused reports whether a ReplicaSet runs the pods of a paused Deployment, which would not recreate it.
func servesPaused(o *kube.Object, all []*kube.Object) bool {
	if kindOf(o) != "ReplicaSet.apps" || o.GetDeletionTimestamp() != nil {
		return false
	}
	replicas, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicas")
	return replicas > 0 && slices.ContainsFunc(all, func(owner *kube.Object) bool {
		paused, _, _ := unstructured.NestedBool(owner.Object, "spec", "paused")
		return paused && metav1.IsControlledBy(o, owner)
	})
}

// passesOnOwner reports whether a StatefulSet has its owner's UID in a claim template, as RabbitMQ's does. That field
// is immutable, and the garbage collector would delete each new claim.
func passesOnOwner(o *kube.Object) bool {
	owner := metav1.GetControllerOf(o)
	if owner == nil || kindOf(o) != "StatefulSet.apps" {
		return false
	}

	templates, _, _ := unstructured.NestedSlice(o.Object, "spec", "volumeClaimTemplates")
	return slices.ContainsFunc(templates, func(item any) bool {
		fields, _ := item.(map[string]any)
		template := kube.Object{Object: fields}
		return slices.ContainsFunc(template.GetOwnerReferences(),
			func(r metav1.OwnerReference) bool { return r.UID == owner.UID })
	})
}

// takenBackup reports whether an object requests a backup that was already taken. If it were recreated, it would save
// the current data under the old name.
func takenBackup(o *kube.Object) bool {
	if kindOf(o) == "VolumeSnapshot.snapshot.storage.k8s.io" {
		return object.Text(o, "spec", "source", "persistentVolumeClaimName") != "" &&
			object.Text(o, "status", "boundVolumeSnapshotContentName") != ""
	}
	return isEndedDatabaseBackup(o)
}

const roleBinding = "RoleBinding.rbac.authorization.k8s.io"

// kindOf returns an object's kind with its group, such as Job.batch.
func kindOf(o *kube.Object) string { return o.GroupVersionKind().GroupKind().String() }

func nameOf(o *kube.Object) string { return o.GetKind() + " " + o.GetName() }

func isClaim(o *kube.Object) bool { return stageOf(o) == claimStage }

func isDefaultAccount(o *kube.Object) bool {
	return stageOf(o) == accountStage && o.GetName() == "default"
}

func managedBy(o *kube.Object, manager string) bool {
	return slices.ContainsFunc(o.GetManagedFields(),
		func(f metav1.ManagedFieldsEntry) bool { return f.Manager == manager })
}
