// Package reclaim keeps the storage driver from deleting a volume in consequence of a change that bastide makes.
//
// Kubernetes deletes a claim together with its owner, and completes the deletion of a claim when its last pod ends. A
// volume with the reclaim policy Delete then goes within seconds. So code that deletes an object or ends a pod first
// finds the affected claims in a [Storage], names them in its plan, and calls [Retain].
//
// With addons.storage.keepDeleted, an admission policy also covers all other deletions. See [Waiting].
package reclaim

import (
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
	case v.Status.Phase != core.VolumeReleased && v.Status.Phase != held:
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
	return p.Namespace == b.Claim.Namespace && kube.MountsClaim(&p, b.Claim.Name)
}

// UnusedSince reports whether a kept volume had certainly lost its claim before a time.
func UnusedSince(v *core.PersistentVolume, at time.Time) bool {
	ended := Waiting{*v}.Since()
	if changed := v.Status.LastPhaseTransitionTime; changed != nil && v.Status.Phase == core.VolumeReleased {
		ended = changed.Time
	}
	return !ended.IsZero() && ended.Before(at)
}
