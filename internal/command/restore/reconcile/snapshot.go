package reconcile

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube/reclaim"
	"bastide/internal/scaleway"
	"bastide/internal/talos/snapshot"
)

// CorrectSnapshot writes the current state at Scaleway into the etcd snapshot from which the cluster starts.
func (r *Reconciler) CorrectSnapshot(
	ctx context.Context, f *os.File, keys snapshot.Keys, atScaleway map[string]scaleway.BlockVolume,
) error {
	objects, _, err := snapshot.Objects(f, keys, func(key string) bool {
		return strings.HasPrefix(key, "persistentvolumes/") || strings.HasPrefix(key, "services/specs/")
	})
	if err != nil {
		return err
	}

	volumes := presentVolumes{}
	for _, o := range objects {
		handle, ofDriver := reclaim.HandleIn(o)
		if v, exists := atScaleway[handle.ID()]; exists && ofDriver {
			volumes[o.GetName()] = volume{BlockVolume: v, handle: handle, objects: []string{o.GetName()}}
		}
	}

	// After the rewrite, unmarked contains only the nodes that the etcd snapshot lacks.
	unmarked := map[string][]volume{}
	for _, v := range volumes {
		if v.Node != "" {
			unmarked[v.Node] = append(unmarked[v.Node], v)
		}
	}

	balancers := sync.OnceValue(func() []scaleway.Balancer {
		all, err := r.cloud.Balancers(ctx)
		if err != nil {
			r.notice("warning: the Services start with the snapshot's load balancers: " + err.Error())
			return nil
		}
		return all
	})

	services := servicesAmong(objects)
	folders := []string{"minions", "volumeattachments", "persistentvolumes", "persistentvolumeclaims", "services/specs"}
	err = keys.Rewrite(f, folders, func(o runtime.Object) bool {
		if n, isNode := o.(*core.Node); isNode {
			r.correctAddress(n)
			delete(unmarked, n.Name)
		}
		if s, isService := o.(*core.Service); isService && r.hasController {
			correctBalancer(service{s}, services, balancers)
			services = append(services, service{s}) // no later Service gets the same load balancer
		}
		return volumes.edit(o)
	})
	if err != nil {
		return err
	}

	var reboots sync.WaitGroup
	for node, held := range unmarked {
		reboots.Go(func() { r.unmount(ctx, node, held) })
	}
	reboots.Wait()
	return nil
}

// servicesAmong returns the Services among the objects, with only what shows which load balancer each one has.
func servicesAmong(objects []*unstructured.Unstructured) (all []service) {
	for _, o := range objects {
		if o.GetKind() == "Service" {
			meta := metav1.ObjectMeta{UID: o.GetUID(), Annotations: o.GetAnnotations()}
			all = append(all, service{&core.Service{ObjectMeta: meta}})
		}
	}
	return all
}

// unmount frees the volumes of a node that the etcd snapshot lacks. No Node marks them as in use, so the storage driver
// could detach them at any time. A failure is only a warning, because the cluster is down meanwhile, and bastide itself
// detaches nothing that is mounted.
func (r *Reconciler) unmount(ctx context.Context, node string, held []volume) {
	if err := r.rebootIfMounted(ctx, node, held); err != nil {
		r.notice("warning: continuing, although " + err.Error())
	}
}

// rebootIfMounted reboots a node that has mounted any of the volumes, and waits until they are unmounted. The node's
// pods would end anyway.
func (r *Reconciler) rebootIfMounted(ctx context.Context, node string, held []volume) error {
	hasMounts := func() (bool, error) {
		mounts, err := r.node(node).MountPoints(ctx)
		if err != nil {
			return false, err
		}
		return slices.ContainsFunc(held, func(v volume) bool { return slices.ContainsFunc(mounts, v.isAt) }), nil
	}

	mounted, err := hasMounts()
	if err != nil {
		return err
	}
	if !mounted {
		return nil
	}

	r.notice("rebooting " + node + ", which is newer than the snapshot, so that its pods let go of their volumes")
	if err := r.node(node).Reboot(ctx); err != nil {
		return err
	}

	return pauses.Until(ctx, forControllers, func(context.Context) (bool, error) {
		if still, err := hasMounts(); err == nil && still { // a silent node has begun to boot
			return false, nil
		}
		return true, nil
	}, func(time.Duration) error { return errors.New(node + " has not unmounted them") })
}

// uniqueName returns the name of a volume in the status of a Node.
func uniqueName(handle reclaim.Handle) core.UniqueVolumeName {
	return core.UniqueVolumeName("kubernetes.io/csi/" + reclaim.Driver + "^" + string(handle))
}

// presentVolumes are the volumes of an etcd snapshot that still exist, by the names of their PersistentVolumes.
type presentVolumes map[string]volume

// edit corrects an object of the etcd snapshot, and drops each attachment that is no longer true. If Kubernetes deleted
// such an attachment, the storage driver would detach the volume from whichever server has it now.
func (all presentVolumes) edit(object runtime.Object) (keep bool) {
	switch o := object.(type) {
	case *storage.VolumeAttachment:
		v, exists := all[volumeOf(*o)]
		stillAttached := v.Node == o.Spec.NodeName && o.DeletionTimestamp == nil
		return !exists || stillAttached
	case *core.Node:
		for _, name := range slices.Sorted(maps.Keys(all)) {
			all[name].editNode(o)
		}
	case *core.PersistentVolume:
		raise(o.Spec.Capacity, all[o.Name].Size)
	case *core.PersistentVolumeClaim:
		// Its request is kept, because a manifest could not lower it again. A claim that was growing continues to grow.
		if o.Status.Capacity.Storage().Cmp(*o.Spec.Resources.Requests.Storage()) >= 0 {
			raise(o.Status.Capacity, all[o.Spec.VolumeName].Size)
		}
	}
	return true
}

// editNode marks the volume as in use at the node that has it, and nowhere else. Kubernetes then gives it to no other
// node until that kubelet has removed the mark.
func (v volume) editNode(n *core.Node) {
	s := &n.Status
	unique := uniqueName(v.handle)
	s.VolumesInUse = slices.DeleteFunc(s.VolumesInUse, func(name core.UniqueVolumeName) bool { return name == unique })
	s.VolumesAttached = slices.DeleteFunc(s.VolumesAttached, func(a core.AttachedVolume) bool { return a.Name == unique })

	if v.Node == n.Name {
		s.VolumesInUse = append(s.VolumesInUse, unique)
		s.VolumesAttached = append(s.VolumesAttached, core.AttachedVolume{Name: unique})
	}
}

// raise increases a storage capacity to size, if it is set and smaller.
func raise(capacity core.ResourceList, size int64) {
	if old, known := capacity[core.ResourceStorage]; known && old.Value() < size {
		capacity[core.ResourceStorage] = *resource.NewQuantity(size, resource.BinarySI)
	}
}
