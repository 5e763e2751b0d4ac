package namespace

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
	"bastide/internal/store"
)

// Volumes is Block Storage.
type Volumes interface {
	// Unusable returns why no volume can be created from a volume snapshot, or "" if one can.
	Unusable(context.Context, store.PointVolume) (string, error)
	// Fit refuses volumes for which the account has no room. Those that exist do not count.
	Fit(context.Context, []NewVolume) error
	// Create returns the ID of the volume with that name when it is ready, and creates it only if there is none.
	Create(context.Context, NewVolume) (id string, err error)
}

// NewVolume is a volume with the data of a restore point.
type NewVolume struct {
	Name string // as the storage driver would name it, so that cost, doctor and destroy take it for one of those
	Size int64  // bytes; more than in the restore point if the claim has grown since
	From store.PointVolume
}

// claim is a missing PersistentVolumeClaim, with the source of its data. If none of retained, from and lost is set, it
// never had a volume.
type claim struct {
	*kube.Object
	old core.PersistentVolume // its volume in the etcd snapshot

	retained bool               // that volume is still in the cluster, with newer data than any restore point
	from     *store.PointVolume // the volume snapshot with its data, unless the volume is retained
	lost     string             // why it has no data, if neither exists
	damaged  bool               // the restore point should have contained that data

	sameName bool // its new PersistentVolume gets the name of the old one, which its manifest names
	begun    bool // an earlier run has created the claim, and might not have seen it bound
}

// addClaim adds a claim to those that the restore creates. If an earlier run has created it with another volume, it
// counts as existing instead.
func (s *Survey) addClaim(ctx context.Context, o *kube.Object, begun bool) error {
	c, err := s.lookAtClaim(ctx, o)
	if err != nil {
		return err
	}

	c.begun = begun
	if begun {
		have, err := s.API.Find(ctx, o)
		if err != nil {
			return unread(nameOf(o), err)
		}
		if have == nil || volumeOf(have) != s.volumeName(c) { // as when that run used another restore point
			s.existing = append(s.existing, o)
			return nil
		}
	}

	s.claims = append(s.claims, c)
	return nil
}

// lookAtClaim decides where a claim gets its data: from its retained volume, from a restore point, or nowhere.
func (s *Survey) lookAtClaim(ctx context.Context, o *kube.Object) (claim, error) {
	c := claim{Object: o}
	old := s.Content.volumes[volumeOf(o)]
	if old == nil {
		return c, nil
	}

	live, findErr := s.API.Find(ctx, old)
	convertErr := runtime.DefaultUnstructuredConverter.FromUnstructured(old.Object, &c.old)
	err := errors.Join(findErr, convertErr)
	if err != nil {
		return c, unread("the PersistentVolume "+old.GetName(), err)
	}

	data := s.Data[o.GetName()]
	// A PersistentVolume with the old name might also be one that an earlier run of this restore has created.
	oldExists := live != nil && live.GetAnnotations()[reclaim.StandsForAnnotation] != s.uniqueName(o, data.Volume)
	if oldExists {
		if err := s.considerRetained(ctx, &c, asVolume(live)); err != nil {
			return c, err
		}
		if c.retained {
			return c, nil
		}
	}

	switch {
	case c.old.Spec.Local != nil:
		c.lost = "its local volume is gone, or no longer kept for it"
	case !reclaim.OfDriver(&c.old):
		c.lost = "its volume is not in Scaleway's Block Storage"
	case data.State.Usable():
		c.lost, err = s.Volumes.Unusable(ctx, data.Volume)
		if err != nil {
			return c, err
		}
		c.damaged = c.lost != ""
		if !c.damaged {
			c.from = &data.Volume
		}
	default:
		c.lost = data.Why
		c.damaged = data.State != source.Absent
	}

	if oldExists {
		return c, nil
	}
	c.sameName, err = s.needsOldName(ctx, c)
	return c, err
}

// volumeName returns the name of the PersistentVolume that this restore gives a claim, or "" if it gives none.
func (s *Survey) volumeName(c claim) string {
	if c.retained || c.sameName {
		return c.old.Name
	}
	if c.from == nil {
		return ""
	}
	return s.uniqueName(c.Object, *c.from)
}

// uniqueName returns the name for a claim's new PersistentVolume. It is the same in each run of one restore.
func (s *Survey) uniqueName(claim *kube.Object, from store.PointVolume) string {
	return "pvc-" + uuid.NewSHA1(uuid.Nil, []byte(s.progress.Run+"/"+claim.GetName()+"/"+from.SnapshotID)).String()
}

func (s *Survey) newVolume(c claim) NewVolume {
	asked, _ := resource.ParseQuantity(object.Text(c.Object, "spec", "resources", "requests", "storage"))
	name := s.Estate + "-" + s.uniqueName(c.Object, *c.from)
	return NewVolume{Name: name, Size: max(c.from.Size, asked.Value()), From: *c.from}
}

// manifest returns the claim to create. It keeps the whole spec, because no later apply could change it, and a claim
// that names a volume is not filled from its data source. Only a claim that is to start empty loses both fields.
func (c claim) manifest() *kube.Object {
	o := manifestOf(c.Object)
	if c.hasData() || volumeOf(c.Object) == "" {
		o.Object["spec"] = runtime.DeepCopyJSONValue(c.Object.Object["spec"])
	}
	return o
}

// createClaim creates a claim with its data. It reserves a volume for the claim's name first, so that the storage
// driver creates no other.
func (s *Survey) createClaim(ctx context.Context, c claim) error {
	owners, err := s.runningOwners(ctx, c.Object)
	if err != nil {
		return err
	}

	o := c.manifest()
	o.SetOwnerReferences(owners)

	volume := s.volumeName(c)
	switch {
	case c.begun && volume == "":
		return nil
	case c.begun:
		return s.finishClaim(ctx, c, o)
	case volume == "":
		return s.noteRefusal(o, s.create(ctx, o))
	}

	if err := unstructured.SetNestedField(o.Object, volume, "spec", "volumeName"); err != nil {
		return err
	}

	// A dry run comes first, so that no volume is bought for a claim that the cluster refuses.
	err = s.tryClaim(ctx, o)
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return s.noteRefusal(o, err)
	}

	if c.retained {
		err = s.reserveRetained(ctx, c)
	} else {
		err = s.createVolume(ctx, c)
	}
	if err != nil {
		return err
	}

	if err := awaitNoticed(ctx, s.API, volume); err != nil {
		return err
	}
	if err := s.create(ctx, o); err != nil {
		return err
	}
	return s.finishClaim(ctx, c, o)
}

// tryClaim creates a claim as a dry run.
func (s *Survey) tryClaim(ctx context.Context, o *kube.Object) error {
	return s.API.Create(ctx, kube.PersistentVolumeClaims.In(s.name()).Path(), true, o.Object, nil)
}

// createVolume creates a volume from the restore point, and a PersistentVolume that is reserved for the claim.
func (s *Survey) createVolume(ctx context.Context, c claim) error {
	wanted := s.newVolume(c)
	id, err := s.Volumes.Create(ctx, wanted)
	if err != nil {
		return err
	}

	v := volumeLike(c.old, s.volumeName(c), wanted, id)
	v.Spec.ClaimRef = reservation(s.name(), c.GetName())
	if c.sameName {
		return s.createUnderOldName(ctx, c, v)
	}
	if err := s.API.Post(ctx, kube.PersistentVolumes.Path()+"?fieldManager="+manager, v); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

// volumeLike returns the PersistentVolume for a new volume with the data of an old one.
func volumeLike(old core.PersistentVolume, name string, from NewVolume, id string) core.PersistentVolume {
	v := reclaim.Copy(old, name)
	v.Spec.Capacity = core.ResourceList{core.ResourceStorage: *resource.NewQuantity(from.Size, resource.BinarySI)}
	reclaim.NewHandle(from.From.Zone, id).SetOn(&v)
	inZone := core.NodeSelectorRequirement{Key: reclaim.ZoneLabel, Operator: core.NodeSelectorOpIn,
		Values: []string{from.From.Zone}}
	v.Spec.NodeAffinity = &core.VolumeNodeAffinity{Required: &core.NodeSelector{
		NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{inZone}}}}}
	return v
}

// reservation returns a claim reference without a UID, which matches any claim of that name.
func reservation(namespace, claim string) *core.ObjectReference {
	return &core.ObjectReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: namespace, Name: claim}
}

var pauses = poll.Pauses{Min: 50 * time.Millisecond, Max: 2 * time.Second}

// binderPeriod is how often Kubernetes looks again at a claim that it could not bind at once.
const binderPeriod = 15 * time.Second

// awaitNoticed waits until Kubernetes has seen that a volume is reserved. A timeout is no error, because the wait only
// saves the claim a binderPeriod.
func awaitNoticed(ctx context.Context, api *kube.Client, volume string) error {
	return pauses.Until(ctx, binderPeriod, func(ctx context.Context) (bool, error) {
		var v core.PersistentVolume
		if err := api.Get(ctx, kube.PersistentVolumes.Named(volume), &v); err != nil {
			return false, err
		}
		if v.Status.Phase == core.VolumeAvailable || v.Status.Phase == core.VolumeBound {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
}

// awaitBound waits until a claim is bound. It fails if the claim gets a different volume.
func awaitBound(ctx context.Context, api *kube.Client, claim *kube.Object, volume string) error {
	describe := advice.Kubectl("describe", "--namespace", claim.GetNamespace(), "pvc", claim.GetName())
	return pauses.Until(ctx, 5*time.Minute, func(ctx context.Context) (bool, error) {
		have, err := api.Find(ctx, claim)
		if err != nil {
			return false, err
		}
		if have == nil {
			return false, nil
		}

		if other := volumeOf(have); other != "" && other != volume {
			return false, outcome.Fail("the claim "+claim.GetName()+" does not have its old data",
				"something else has created it meanwhile, with another volume",
				"run the command again")
		}
		if object.Text(have, "status", "phase") == string(core.ClaimBound) {
			return true, nil
		}
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("the claim %s is not bound after %s", claim.GetName(), after), "",
			advice.Sayf("`%s` says why", describe))
	})
}
