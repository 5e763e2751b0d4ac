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

	"bastide/internal/kube"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/workload/cnpg"
)

// Content is one namespace as a snapshot of etcd has it.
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
}

// Read returns nil if the snapshot lacks the namespace, or was taken while that was being deleted.
func Read(f *os.File, keys snapshot.Keys, id, name string) (*Content, error) {
	all, unreadable, err := snapshot.Objects(f, keys, func(key string) bool {
		folder := path.Dir(key)
		return key == "namespaces/"+name || folder == "persistentvolumes" ||
			(strings.HasSuffix(folder, "/"+name) && !strings.HasPrefix(key, "events/"))
	})
	c := contentOf(all, name)
	if err != nil || c == nil {
		return nil, err
	}
	c.Snapshot, c.unreadable = id, unreadable
	return c, nil
}

func contentOf(all []*kube.Object, name string) *Content {
	c := &Content{volumes: map[string]*kube.Object{}, order: orderOf(all)}
	leftOut := map[types.UID]bool{}
	for _, o := range all {
		switch {
		case kindOf(o) == "Namespace":
			c.namespace = o
		case kindOf(o) == "PersistentVolume":
			c.volumes[o.GetName()] = o
		case o.GetNamespace() != name: // a kind without namespaces can have this name
		case servesPaused(o, all):
			c.objects = append(c.objects, o)
		case passesOnOwner(o): // its operator creates it again, and its claims come back
		case takenBackup(o):
			c.backups = append(c.backups, nameOf(o))
		case derived(o) || (o.GetDeletionTimestamp() != nil && !isClaim(o)): // a deleted claim serves until its pod ends
			leftOut[o.GetUID()] = true
		case finishedJob(o): // what it owns comes back, because that can be its result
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
		return len(owners) > 0 &&
			!slices.ContainsFunc(owners, func(r metav1.OwnerReference) bool { return !leftOut[r.UID] })
	})
	slices.SortStableFunc(c.objects, c.order.compare)
	return c
}

// Unused says that the namespace has only what Kubernetes and bastide put there, as after up has created a tenant's
// namespace again.
func (c *Content) Unused() bool {
	return len(c.unreadable) == 0 && !slices.ContainsFunc(c.objects, func(o *kube.Object) bool {
		return !managedBy(o, kube.Manager) && !isDefaultAccount(o)
	})
}

// HalfRestored says that the snapshot was taken during a restore of the namespace.
func (c *Content) HalfRestored() bool { return progressOf(c.namespace).Run != "" }

// Claims are the PersistentVolumeClaims, each with the volume that it had, if any.
func (c *Content) Claims() (all []store.PointVolume) {
	for _, o := range c.objects {
		if !isClaim(o) {
			continue
		}
		of := store.PointVolume{Namespace: o.GetNamespace(), Claim: o.GetName(), Volume: text(o, "spec", "volumeName")}
		if v := c.volumes[of.Volume]; v != nil {
			of.VolumeID = path.Base(text(v, "spec", "csi", "volumeHandle"))
		}
		all = append(all, of)
	}
	return all
}

// derived says that a controller creates the object again from others, or that it has ended. So rollouts lose their
// history, and all pods of a StatefulSet get its newest template, even if a partition had held some back.
func derived(o *kube.Object) bool {
	controlled := metav1.GetControllerOf(o) != nil
	switch kindOf(o) {
	case "Lease.coordination.k8s.io", "CiliumEndpoint.cilium.io", "Order.acme.cert-manager.io",
		"Challenge.acme.cert-manager.io", "CertificateRequest.cert-manager.io":
		return true
	case "Pod":
		phase := text(o, "status", "phase")
		return controlled || phase == "Succeeded" || phase == "Failed"
	case "ReplicaSet.apps", "ControllerRevision.apps", "EndpointSlice.discovery.k8s.io":
		return controlled
	case "Job.batch":
		return controlled && metav1.GetControllerOf(o).Kind == "CronJob"
	case "HorizontalPodAutoscaler.autoscaling": // KEDA refuses a ScaledObject if it finds one that has no owner
		return controlled && metav1.GetControllerOf(o).Kind == "ScaledObject"
	case "Service": // CloudNativePG deletes those without an owner
		return controlled && strings.HasPrefix(metav1.GetControllerOf(o).APIVersion, cnpg.Group+"/")
	case "Endpoints":
		return managedBy(o, "kube-controller-manager")
	case "ConfigMap":
		return o.GetName() == "kube-root-ca.crt"
	}
	return false
}

// servesPaused says that a ReplicaSet has pods of a paused Deployment, which would create no other.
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

// passesOnOwner says that a StatefulSet has its owner's UID in a template for claims, as RabbitMQ's has. Nobody can
// change that field, and the garbage collector would delete each new claim.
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

// takenBackup says that a request for a backup was answered. As a new object it would save today's data under the
// old name.
func takenBackup(o *kube.Object) bool {
	switch kindOf(o) {
	case "VolumeSnapshot.snapshot.storage.k8s.io":
		return text(o, "spec", "source", "persistentVolumeClaimName") != "" &&
			text(o, "status", "boundVolumeSnapshotContentName") != ""
	case "Backup.postgresql.cnpg.io":
		return slices.Contains([]string{"completed", "failed"}, text(o, "status", "phase"))
	}
	return false
}

func finishedJob(o *kube.Object) bool {
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "conditions")
	return kindOf(o) == "Job.batch" && slices.ContainsFunc(conditions, func(item any) bool {
		c, _ := item.(map[string]any)
		kind, _ := c["type"].(string)
		return c["status"] == "True" &&
			slices.Contains([]string{"Complete", "Failed", "SuccessCriteriaMet", "FailureTarget"}, kind)
	})
}

const roleBinding = "RoleBinding.rbac.authorization.k8s.io"

// kindOf is the kind with its group, such as Job.batch.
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

func text(o *kube.Object, field ...string) string {
	value, _, _ := unstructured.NestedString(o.Object, field...)
	return value
}
