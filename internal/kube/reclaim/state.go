// Package reclaim owns the state of a PersistentVolume: its [Handle], its annotations and its reclaim policy. It keeps
// the storage driver from deleting a volume in consequence of a change that bastide makes.
//
// Kubernetes deletes a claim together with its owner, and completes the deletion of a claim when its last pod ends. A
// volume with the reclaim policy Delete then goes within seconds. So code that deletes an object or ends a pod first
// finds the affected claims in a [Storage], names them in its plan, and calls [Retain].
//
// With addons.storage.keepDeleted, an admission policy also covers all other deletions. See [Waiting].
//
// Other packages change a volume only by these transitions. The annotations begin with "bastide/", and "own" is the
// policy that [PolicyOf] returns.
//
//	state     policy  annotations        entered by
//	in use    own     none, or replaces  [EndReservation] or [EndSwap], when the claim is bound
//	retained  Retain  retained-for       [Retain], [RetainPatch] or [SetRetain], before the claim may go
//	spared    Retain  as before          [Spare], if a restore leaves the volume as it is
//	waiting   either  deleted-claim      the end of its claim, and then the methods of [Waiting] or [CancelExpiry]
//	reserved  Retain  policy-when-bound  [Reserve], for a claim that is missing
//	swapping  Retain  swap, replaces     [BeginSwap], for a claim that may have another volume
//	replaced  Retain  replaced           [Replace] when its claim gets another, or [Release] when its swap is given up
//
// [StateOf] tells from these and the phase what has become of the data.
package reclaim

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// Annotations of PersistentVolumes.
const (
	// ReplacedAnnotation marks a volume whose claim got another from a restore. It has the earlier reclaim policy.
	ReplacedAnnotation = "bastide/replaced"
	// StandsForAnnotation marks a restored volume that has got the name of the old one.
	StandsForAnnotation = "bastide/stands-for"
	// ReplacesAnnotation names the PersistentVolume that a claim had before a restore gave it this one, if any.
	ReplacesAnnotation = "bastide/replaces"
	// SwapAnnotation has the SwapNote of a volume that is reserved for a claim.
	SwapAnnotation = "bastide/swap"
	// boundPolicyAnnotation stores the reclaim policy that a reserved volume gets when it is bound. The storage driver
	// would delete the volume if it got the policy Delete while its phase is still Released.
	boundPolicyAnnotation = "bastide/policy-when-bound"
	// retainedAnnotation has the UID of the claim for which bastide set Retain. It does not count for a later claim.
	retainedAnnotation = "bastide/retained-for"
)

// State says what has become of a PersistentVolume.
type State int

// The states of a volume.
const (
	InUse    State = iota // it is bound to a claim, or waits for one
	Deleting              // its claim is gone, and the storage driver deletes it
	Retained              // its claim is gone, and it has that claim's last data
	Replaced              // it is retained too, but has the data that a restore has left on purpose
)

// StateOf returns the state of a volume that [List] has read.
func StateOf(v *core.PersistentVolume) State {
	switch {
	case v.Status.Phase != core.VolumeReleased && v.Status.Phase != waitingPhase:
		return InUse
	case !Recoverable(v):
		return Deleting
	case v.Annotations[ReplacedAnnotation] != "":
		return Replaced
	}
	return Retained
}

// Kept reports whether the volume has outlived its claim.
func (s State) Kept() bool { return s == Retained || s == Replaced }

// Retains reports whether a volume would outlive its claim.
func Retains(v *core.PersistentVolume) bool {
	return v.Spec.PersistentVolumeReclaimPolicy == core.PersistentVolumeReclaimRetain
}

// RetainedByBastide reports whether bastide has retained a volume because it foresaw the end of its last claim.
func RetainedByBastide(v *core.PersistentVolume) bool {
	return namesClaim(v, retainedAnnotation)
}

// namesClaim reports whether an annotation has the UID of the volume's claim, and so is not left from an earlier one.
func namesClaim(v *core.PersistentVolume, annotation string) bool {
	return claimUID(v) != "" && v.Annotations[annotation] == claimUID(v)
}

func claimUID(v *core.PersistentVolume) string {
	if v.Spec.ClaimRef == nil {
		return ""
	}
	return string(v.Spec.ClaimRef.UID)
}

// Recoverable reports whether a volume whose claim is gone can still be given to another.
func Recoverable(v *core.PersistentVolume) bool {
	unreleased := v.Status.Phase != core.VolumeReleased && v.Status.Phase != core.VolumeFailed && claimUID(v) != ""
	return Retains(v) || (unreleased && !namesClaim(v, discardAnnotation))
}

// SetRetain gives a volume that names a claim the policy Retain, and notes that bastide has done so.
func SetRetain(v *core.PersistentVolume) {
	v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimRetain
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, retainedAnnotation, string(v.Spec.ClaimRef.UID))
}

const retain = core.PersistentVolumeReclaimRetain

// SwapNote is what a later run needs to finish a swap, when the claim and its pods may be gone.
type SwapNote struct {
	Claim  *core.PersistentVolumeClaim        `json:"claim"`
	Policy core.PersistentVolumeReclaimPolicy `json:"policy"` // that the volume gets in the end

	Returns bool `json:"returns,omitempty"` // see exchange.returns in restore/namespace
}

// NoteOf returns the note of the swap that has reserved a volume. It is empty for nil or any other volume.
func NoteOf(v *core.PersistentVolume) (n SwapNote) {
	if v != nil {
		_ = json.Unmarshal([]byte(v.Annotations[SwapAnnotation]), &n) // without one, no swap has reserved it
	}
	return n
}

// PolicyOf returns the reclaim policy that a volume has outside of a swap.
func PolicyOf(v *core.PersistentVolume) core.PersistentVolumeReclaimPolicy {
	return cmp.Or(NoteOf(v).Policy, core.PersistentVolumeReclaimPolicy(v.Annotations[ReplacedAnnotation]), PolicyInUse(v))
}

// RetainUnmarked gives a volume the policy Retain, and leaves no mark.
func RetainUnmarked(v *core.PersistentVolume) { v.Spec.PersistentVolumeReclaimPolicy = retain }

// Reserve keeps a volume for a missing claim. The reference has no UID, so it matches any claim of that name.
func Reserve(v *core.PersistentVolume, claim *core.ObjectReference) {
	if policy := PolicyInUse(v); policy != retain {
		metav1.SetMetaDataAnnotation(&v.ObjectMeta, boundPolicyAnnotation, string(policy))
	}

	Unmark(v)
	delete(v.Annotations, ReplacesAnnotation) // that was of an earlier restore
	RetainUnmarked(v)
	v.Spec.ClaimRef = claim
}

// EndReservation gives a reserved volume its own reclaim policy back, if it is bound.
func EndReservation(v *core.PersistentVolume) {
	if policy := v.Annotations[boundPolicyAnnotation]; policy != "" && v.Status.Phase == core.VolumeBound {
		v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimPolicy(policy)
	}
	delete(v.Annotations, boundPolicyAnnotation)
}

// BeginSwap keeps a volume that is to replace another, and stores a SwapNote in JSON with it.
func BeginSwap(v *core.PersistentVolume, note []byte, replaces string) {
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, SwapAnnotation, string(note))
	v.Annotations[ReplacesAnnotation] = replaces
	delete(v.Annotations, ReplacedAnnotation)
	delete(v.Annotations, "pv.kubernetes.io/bound-by-controller") // Kubernetes would take the reservation back

	Unmark(v)
	RetainUnmarked(v)
}

// EndSwap removes the note, and gives the volume the reclaim policy in it.
func EndSwap(v *core.PersistentVolume, note SwapNote) {
	delete(v.Annotations, SwapAnnotation)
	if v.Status.Phase != core.VolumeReleased { // the claim can be deleted again, and the driver would follow at once
		v.Spec.PersistentVolumeReclaimPolicy = note.Policy
	}
}

// Replace marks a volume as replaced, and keeps the storage driver from deleting it.
func Replace(v *core.PersistentVolume) {
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, ReplacedAnnotation, string(PolicyOf(v)))
	delete(v.Annotations, SwapAnnotation)
	RetainUnmarked(v)
}

// Release marks a volume as replaced, and ends its reservation.
func Release(v *core.PersistentVolume) {
	Replace(v)
	v.Spec.ClaimRef.UID = cmp.Or(v.Spec.ClaimRef.UID, v.UID) // a UID that matches no claim
}

// StandFor notes the unique name of a restored volume that has got an old name, so that the next run recognizes it.
func StandFor(v *core.PersistentVolume, name string) {
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, StandsForAnnotation, name)
}

// Copy returns a PersistentVolume like an old one. It has only Kubernetes's own annotations, because with the
// others Argo CD or Helm would take it for the old one.
func Copy(old core.PersistentVolume, name string) core.PersistentVolume {
	v := core.PersistentVolume{Spec: *old.Spec.DeepCopy(),
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: maps.Clone(old.Annotations)}}
	maps.DeleteFunc(v.Annotations, func(key, _ string) bool {
		return key != "pv.kubernetes.io/provisioned-by" && !strings.HasPrefix(key, "volume.")
	})
	v.Spec.PersistentVolumeReclaimPolicy = PolicyOf(&old)
	return v
}

// Ephemeral reports whether a claim is that of a generic ephemeral volume, whose data is meant to end with its pod.
func Ephemeral(claim metav1.Object) bool {
	owner := metav1.GetControllerOf(claim)
	return owner != nil && owner.Kind == "Pod" && strings.HasPrefix(claim.GetName(), owner.Name+"-")
}

// Binding is a claim with its volume.
type Binding struct {
	Claim  core.PersistentVolumeClaim
	Volume core.PersistentVolume
}

// Bind pairs claims with their volumes, and leaves out ephemeral ones. Any claim can name any volume, so only the
// volume says whose it is.
func Bind(claims []core.PersistentVolumeClaim, volumes []core.PersistentVolume) (all []Binding) {
	byName := map[string]core.PersistentVolume{}
	for _, v := range volumes {
		byName[v.Name] = v
	}

	for _, claim := range claims {
		volume := byName[claim.Spec.VolumeName]
		if ref := volume.Spec.ClaimRef; ref != nil && ref.UID == claim.UID && !Ephemeral(&claim) {
			all = append(all, Binding{claim, volume})
		}
	}
	return all
}

// String names the claim as NAMESPACE/NAME.
func (b Binding) String() string { return b.Claim.Namespace + "/" + b.Claim.Name }

// Terminating reports whether the claim was deleted, and only waits for its pods to end.
func (b Binding) Terminating() bool { return b.Claim.DeletionTimestamp != nil }

// MountedBy reports whether a pod uses the claim.
func (b Binding) MountedBy(p core.Pod) bool {
	return p.Namespace == b.Claim.Namespace && slices.Contains(kube.LastingClaimsOf(&p), b.Claim.Name)
}

// UnusedSince reports whether a kept volume had certainly lost its claim before a time.
func UnusedSince(v *core.PersistentVolume, at time.Time) bool {
	ended := Waiting{*v}.Since()
	if changed := v.Status.LastPhaseTransitionTime; changed != nil && v.Status.Phase == core.VolumeReleased {
		ended = changed.Time
	}
	return !ended.IsZero() && ended.Before(at)
}
