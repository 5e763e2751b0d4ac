package verify

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

const (
	claimName    = "volume"
	storageClass = "scw-bssd"
	selectedNode = "volume.kubernetes.io/selected-node"
)

// volume writes to a new volume.
func (r *run) volume(ctx context.Context) []result {
	const name = "volume"
	without, err := r.withoutDriver(ctx)
	if err != nil {
		return one(notRun(name, err))
	}
	var class storage.StorageClass
	if err := r.api.Get(ctx, kube.StorageClasses.Named(storageClass), &class); err != nil {
		return one(notRun(name, err))
	}
	if p := class.ReclaimPolicy; p != nil && *p != core.PersistentVolumeReclaimDelete {
		return one(notRun(name, errors.New("the class "+storageClass+" keeps its volumes, so this one would stay")))
	}
	noBackup := meta.ObjectMeta{Name: claimName, Annotations: map[string]string{loss.BackupAnnotation: "false"}}
	claim := core.PersistentVolumeClaim{ObjectMeta: noBackup, Spec: core.PersistentVolumeClaimSpec{
		StorageClassName: new(storageClass), AccessModes: []core.PersistentVolumeAccessMode{core.ReadWriteOnce},
		Resources: core.VolumeResourceRequirements{
			Requests: core.ResourceList{core.ResourceStorage: resource.MustParse("5G")},
		},
	}}
	if err := r.api.Create(ctx, kube.PersistentVolumeClaims.In(r.namespace()).Path(), false, claim, &claim); err != nil {
		return one(notRun(name, err))
	}
	word := rand.Text()
	p := place(r.pod(name, volumeScript, word), core.NodeSelectorOpNotIn, without...)
	p.Spec.Volumes = append(p.Spec.Volumes, core.Volume{Name: name, VolumeSource: core.VolumeSource{
		PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{ClaimName: claimName}}})
	p.Spec.Containers[0].VolumeMounts = append(p.Spec.Containers[0].VolumeMounts,
		core.VolumeMount{Name: name, MountPath: "/volume"})
	got, err := r.runPod(ctx, p)
	switch {
	case err != nil:
		if why := reason.Warning(ctx, r.api, reason.About{Namespace: r.namespace(), UID: claim.UID}); why != "" {
			err = fmt.Errorf("%w; its claim: %s", err, why)
		}
		return one(podFailure(problem.VerifyVolume, name, err))
	case got.values["word"] != word:
		return one(fail(problem.VerifyVolume, name, "a pod on %s could not write to it: %s",
			got.Spec.NodeName, cmp.Or(got.values["error"], "it read something else")))
	}
	return one(pass(name, "a pod on %s wrote to a new volume and read it", got.Spec.NodeName))
}

// withoutDriver lists the nodes that cannot have a volume, such as Elastic Metal.
func (r *run) withoutDriver(ctx context.Context) (without []string, _ error) {
	all, err := r.api.List[storage.CSINode](ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range r.nodes {
		if !slices.ContainsFunc(all, func(c storage.CSINode) bool {
			return c.Name == n.Name && slices.ContainsFunc(c.Spec.Drivers, func(d storage.CSINodeDriver) bool {
				return d.Name == reclaim.Driver
			})
		}) {
			without = append(without, n.Name)
		}
	}
	if len(without) == len(r.nodes) {
		return nil, &advisedError{"the storage driver has registered on no node", seeStatus}
	}
	return without, nil
}

// settledClaim is the claim in a namespace, or nil. If the driver is creating its volume, that ends first: a driver
// that restarts would forget a deleted claim, and the volume would stay.
func (r *run) settledClaim(ctx context.Context, namespace string) (claim *core.PersistentVolumeClaim, err error) {
	r.poll(ctx, r.pace.provision, func() bool {
		claim = &core.PersistentVolumeClaim{}
		err = r.api.Get(ctx, kube.PersistentVolumeClaims.In(namespace).Named(claimName), claim)
		return err != nil || claim.Spec.VolumeName != "" || claim.Annotations[selectedNode] == ""
	})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return claim, err
}

// removeVolume deletes a claim, and waits until its volume is gone at Scaleway.
func (r *run) removeVolume(ctx context.Context, claim *core.PersistentVolumeClaim) error {
	if err := r.api.Delete(ctx, kube.PersistentVolumeClaims.In(claim.Namespace).Named(claimName)); err != nil {
		return err
	}
	name := "pvc-" + string(claim.UID)
	r.poll(ctx, r.Wait, func() bool { // only Scaleway proves the deletion, but Kubernetes is cheaper to ask
		return apierrors.IsNotFound(r.api.Get(ctx, kube.PersistentVolumes.Named(name), nil))
	})
	var left string
	var err error
	r.poll(ctx, r.pace.provision, func() bool {
		left, err = r.volumeAt(ctx, name)
		return err != nil || left == ""
	})
	if err == nil && left != "" {
		err = fmt.Errorf("the storage driver has not deleted the volume %s at Scaleway; %s says how to delete it",
			left, advice.Bastide("doctor", advice.Env))
	}
	return err
}
