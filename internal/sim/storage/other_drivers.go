package storage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// addOn begins the names of the workloads of bastide's add-on.
const addOn = "scaleway-storage"

// IsAddOn says whether a pod with the driver's image is of bastide's add-on. In a drill, only that has a key of the
// region.
func IsAddOn(p *core.Pod) bool {
	return p.Namespace == metav1.NamespaceSystem && strings.HasPrefix(p.Name, addOn)
}

// RegisterOnly plays a driver that was installed by hand. It gives its node the label by which volumes select their
// zone, and leaves the rest to OtherDrivers.
func RegisterOnly(server, zone string) container.Program {
	return func(ctx context.Context, p container.Process) error {
		if has(p, "csi-node-driver-registrar") {
			err := p.Register(ctx, container.Driver{Name: driver, Node: zone + "/" + server, Limit: limit,
				Topology: map[string]string{zoneKey: zone}})
			// The ID of a restored node may be that of the real server, and cannot change.
			if err != nil && !apierrors.IsInvalid(err) {
				return err
			}
		}
		<-ctx.Done()
		return ctx.Err()
	}
}

// OtherDrivers stands in for the storage drivers of a restored cluster that the region does not play. It grants what
// Kubernetes asks of them. Several may run in one cluster.
type OtherDrivers struct {
	API     *kube.Client // an administrator's
	Assumed *assume.Book
	Log     func(line string)
}

// Run works until the context ends.
func (o OtherDrivers) Run(ctx context.Context) {
	attachments := kube.Follow(o.API.Attachments())
	claims := kube.Follow(o.API.Claims(""))
	if !kube.Start(ctx, func() {}, attachments, claims) {
		return
	}
	for ctx.Err() == nil {
		var failed error
		for _, a := range attachments.All() {
			failed = errors.Join(failed, o.attachment(ctx, a))
		}
		for _, claim := range claims.All() {
			failed = errors.Join(failed, o.provision(ctx, claim))
		}
		if failed != nil {
			o.Log(failed.Error())
		}
		time.Sleep(shortest)
	}
}

// standsFor says whether to do the work of a driver, and notes that. Scaleway's has to exist without the add-on.
func (o OtherDrivers) standsFor(ctx context.Context, name string) bool {
	if name == driver {
		_, err := kube.Read[struct{}](ctx, o.API, "/apis/apps/v1/namespaces/kube-system/deployments/"+addOn+"-controller")
		if !apierrors.IsNotFound(err) {
			return false
		}
		if _, err := kube.Read[struct{}](ctx, o.API, "/apis/storage.k8s.io/v1/csidrivers/"+driver); err != nil {
			return false
		}
	}
	o.Assumed.StorageDriver(name)
	return true
}

func (o OtherDrivers) attachment(ctx context.Context, a *storage.VolumeAttachment) (err error) {
	if (a.Status.Attached && a.DeletionTimestamp == nil) || !o.standsFor(ctx, a.Spec.Attacher) {
		return nil
	}
	a = a.DeepCopy()
	if a.DeletionTimestamp != nil {
		a.Finalizers = slices.DeleteFunc(a.Finalizers, func(f string) bool {
			return strings.HasPrefix(f, "external-attacher/")
		})
		_, err = o.API.Attachments().Update(ctx, a)
		return err
	}
	a.Status = storage.VolumeAttachmentStatus{Attached: true}
	_, err = o.API.Attachments().UpdateStatus(ctx, a)
	return err
}

// provision gives a new claim, such as that of an ephemeral volume, a volume that every node can mount.
func (o OtherDrivers) provision(ctx context.Context, claim *core.PersistentVolumeClaim) error {
	name := claim.Annotations[provisioner]
	if name == "" || claim.Spec.VolumeName != "" || claim.Spec.StorageClassName == nil || !o.standsFor(ctx, name) {
		return nil
	}
	_, err := o.API.Volumes().Create(ctx, &core.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "pvc-" + string(claim.UID)},
		Spec: core.PersistentVolumeSpec{
			Capacity: claim.Spec.Resources.Requests, AccessModes: claim.Spec.AccessModes,
			VolumeMode: claim.Spec.VolumeMode, StorageClassName: *claim.Spec.StorageClassName,
			ClaimRef: &core.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			PersistentVolumeSource: core.PersistentVolumeSource{
				NFS: &core.NFSVolumeSource{Server: "simulated.invalid", Path: "/"}},
		},
	})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}
