package namespace

import (
	"cmp"
	"context"
	"slices"

	"github.com/google/uuid"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// Swap gives claims other volumes while their controllers run. It reserves each volume for its claim's name before it
// deletes that claim. So the new claim gets that volume, and never an empty one, whichever controller creates it.
type Swap struct {
	API               *kube.Client
	Estate, Namespace string
	Run               string // random; the names of new volumes follow from it, so a repeated run finds them
	Wishes            []Wish
	Volumes           Volumes
	// Deleted says whether Scaleway certainly lacks the volume ZONE/ID.
	Deleted func(ctx context.Context, handle string) (bool, error)
	// DiskGone asks the node of a local volume for its disk.
	DiskGone func(ctx context.Context, volume string) (bool, error)
}

// Wish is the data that one claim gets.
type Wish struct {
	Claim   string
	Beside  bool         // the claim is a new one, and the data is of another
	Data    source.Claim // the data, if it is in a restore point
	Objects *Content     // the objects of that restore point; nil if they cannot be read
	Volume  string       // set instead of Data if the data is in a PersistentVolume
	Orphan  Orphan       // set instead of Data if the data is in an orphaned volume
}

// exchange is the swap of one claim.
type exchange struct {
	Wish
	target string                      // the PersistentVolume that it gets
	note   reclaim.SwapNote            // without a claim if nothing says what that looks like
	old    *core.PersistentVolumeClaim // the claim to delete; nil if there is none
	before string                      // the PersistentVolume that it had; empty if there is none
	lost   bool                        // that PersistentVolume has no volume at Scaleway
	like   *core.PersistentVolume      // the target, or the volume of which it is a copy
	size   int64                       // the largest request of the claim and its template, in bytes
	rivals []*core.PersistentVolume    // other volumes that an earlier swap has reserved for the claim
}

// mustDelete reports whether a claim is in the way, because it does not name the target or is already being deleted.
func (x *exchange) mustDelete(c *core.PersistentVolumeClaim) bool {
	return c.Spec.VolumeName != x.target || c.DeletionTimestamp != nil
}

// SwapSurvey is how far a swap has come.
type SwapSurvey struct {
	Swap
	have      *Storage
	exchanges []*exchange
	databases []swappedDatabase
	fences    fences
}

// Look finds out how far the swap has come. It changes nothing.
func (w Swap) Look(ctx context.Context) (*SwapSurvey, error) {
	have, err := ReadStorage(ctx, w.API, w.Namespace)
	if err != nil {
		return nil, err
	}

	s := &SwapSurvey{Swap: w, have: have}
	for _, wish := range w.Wishes {
		x := s.exchangeOf(wish)
		if handle := reclaim.HandleOf(have.volume(x.before)); handle != "" {
			if x.lost, err = w.Deleted(ctx, string(handle)); err != nil {
				return nil, err
			}
		}
		w.dropDeletedOwners(ctx, x)
		s.exchanges = append(s.exchanges, x)
	}

	if s.fences, err = findFences(ctx, w.API, w.Namespace, s.olderClaims()); err != nil {
		return nil, err
	}

	s.databases, err = s.findDatabases(ctx)
	return s, err
}

// dropDeletedOwners keeps the garbage collector from deleting the new claim for the reason that it deleted the old one.
// An owner that cannot be read is kept.
func (w Swap) dropDeletedOwners(ctx context.Context, x *exchange) {
	if x.note.Claim == nil {
		return
	}

	claim := x.note.Claim.DeepCopy()
	claim.OwnerReferences = slices.DeleteFunc(claim.OwnerReferences, func(r metav1.OwnerReference) bool {
		owner, err := kube.FindOwner(ctx, w.API, w.Namespace, r)
		if err != nil {
			return false
		}
		return kube.Deleted(owner) || owner.GetUID() != r.UID
	})
	x.note.Claim = claim
}

// exchangeOf works out which volume a claim gets, and what that replaces.
func (s *SwapSurvey) exchangeOf(wish Wish) *exchange {
	x := &exchange{Wish: wish, target: s.have.nameInUse(wish.Volume)}
	if x.target == "" {
		data := cmp.Or(x.Orphan.ID, x.Data.Volume.SnapshotID)
		x.target = "pvc-" + uuid.NewSHA1(uuid.Nil, []byte(s.Run+"/"+x.Claim+"/"+data)).String()
	}

	for i, v := range s.have.volumes {
		if s.have.ClaimOf(v.Name) == x.Claim && v.Name != x.target && reclaim.NoteOf(&v).Claim != nil {
			x.rivals = append(x.rivals, &s.have.volumes[i])
		}
	}

	if live := s.have.claim(x.Claim); live != nil && x.mustDelete(live) {
		x.old = live
	}

	target := s.have.volume(x.target)
	current := s.have.VolumeOf(x.Claim)
	reserved := reclaim.NoteOf(target).Claim != nil
	bound := target != nil && target == current
	switch {
	case !reserved && x.keepsVolume(): // nothing is replaced, so there is nothing to undo
	case reserved, bound:
		x.before = target.Annotations[reclaim.ReplacesAnnotation]
	case current != nil:
		x.before = current.Name
	case len(x.rivals) > 0 && x.rivals[0].Annotations[reclaim.ReplacesAnnotation] != x.target:
		x.before = x.rivals[0].Annotations[reclaim.ReplacesAnnotation]
	}

	s.describeClaim(x, target, current)
	return x
}

// describeClaim fills in what the new claim and its volume look like. It prefers the objects in the cluster to those in
// the restore point.
func (s *SwapSurvey) describeClaim(x *exchange, target, current *core.PersistentVolume) {
	savedClaim, savedVolume := x.Objects.claimAndVolume(x.Data.Volume.Claim)
	x.like = cmp.Or(s.existingVolume(x), savedVolume, s.have.VolumeOf(x.Data.Volume.Claim))
	if x.like == nil {
		return
	}

	x.note = reclaim.SwapNote{Policy: reclaim.PolicyOf(cmp.Or(current, x.like)), Claim: reclaim.NoteOf(target).Claim}
	for _, rival := range x.rivals {
		x.note.Claim = cmp.Or(x.note.Claim, reclaim.NoteOf(rival).Claim)
	}

	x.note.Claim = cmp.Or(x.old, x.note.Claim, s.have.claim(x.Claim), savedClaim)
	if x.Beside || x.note.Claim == nil { // without labels and owners, no controller takes it for its own
		x.note.Claim = claimFor(x.Claim, x.like)
	}

	rescued := x.like.Annotations[reclaim.ReplacedAnnotation] == "" && (x.old != nil || current == nil)
	waitsAgain := reclaim.IsWaiting(x.like) && reclaim.PolicyInUse(x.like) != core.PersistentVolumeReclaimRetain
	reusesVolume := x.Volume != "" && (x.Beside || rescued)
	onlyCopy := x.Orphan.ID != "" || (reusesVolume && !waitsAgain)
	if onlyCopy { // the claim might be deleted again
		x.note.Policy = cmp.Or(reclaim.NoteOf(target).Policy, core.PersistentVolumeReclaimRetain)
	}

	earlier := reclaim.NoteOf(target)
	x.note.Returns = earlier.Returns || (earlier.Claim == nil && x.returns(current))

	_, template := s.have.templateOf(x.Claim)
	x.size = max(template.Resources.Requests.Storage().Value(), x.note.Claim.Spec.Resources.Requests.Storage().Value())
}

// claimAndVolume returns a claim and its volume, or nil for both if the etcd snapshot lacks either. It removes the
// claim's owners, because they might have been deleted.
func (c *Content) claimAndVolume(name string) (*core.PersistentVolumeClaim, *core.PersistentVolume) {
	if c == nil {
		return nil, nil
	}

	for _, o := range c.objects {
		stored := c.volumes[volumeOf(o)]
		if !isClaim(o) || o.GetName() != name || stored == nil {
			continue
		}

		var claim core.PersistentVolumeClaim
		var volume core.PersistentVolume
		convert := runtime.DefaultUnstructuredConverter.FromUnstructured
		if convert(o.Object, &claim) != nil || convert(stored.Object, &volume) != nil {
			continue
		}

		claim.OwnerReferences = nil
		return &claim, &volume
	}
	return nil, nil
}

func (s *SwapSurvey) newVolume(x *exchange) NewVolume {
	size := max(x.size, x.Data.Volume.Size, x.note.Claim.Status.Capacity.Storage().Value())
	return NewVolume{Name: s.Estate + "-" + x.target, Size: size, From: x.Data.Volume}
}

// done reports whether a claim has its volume, and nothing of the swap is left to clean up.
func (s *SwapSurvey) done(x *exchange) bool {
	current := s.have.VolumeOf(x.Claim)
	if current == nil || x.old != nil {
		return false
	}
	return reclaim.NoteOf(current).Claim == nil && len(x.rivals) == 0
}
