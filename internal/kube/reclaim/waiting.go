package reclaim

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Annotations of a waiting volume. The admission policies in addons/profile/storage_deleted.yaml name them too.
const (
	markAnnotation    = "bastide/deleted-claim"  // the UID of that claim
	sinceAnnotation   = "bastide/kept-since"     // the start of the volume's time, and its Need after a comma
	periodAnnotation  = "bastide/keep-for"       // the least time after that; any other text means forever
	quotaAnnotation   = "bastide/tenant-storage" // the quota of its tenant at that time, in bytes
	discardAnnotation = "bastide/discard"        // with the claim's UID, it lets Kubernetes release the volume

	forever = "forever"
)

// Waiting is a volume that has outlived its claim only because of addons.storage.keepDeleted. It has these stages:
//
//	held       the admission policy refuses its release, so the driver does not delete it
//	marked     it has the reclaim policy Retain, and a mark, which volumes that a person has retained lack
//	dated      no server has it, and its time runs unless a claim needs it; see [Need]
//	discarded  it has the policy Delete again, and no longer waits
//
// If its PersistentVolume was deleted too, it stays held until the end, because that object would go with the release.
type Waiting struct{ core.PersistentVolume }

// IsWaiting reports whether a volume that [List] has read is a [Waiting].
func IsWaiting(v *core.PersistentVolume) bool {
	return OfDriver(v) && StateOf(v) == Retained && (!Retains(v) || IsMarked(v))
}

// IsMarked reports whether a volume has got the mark after the end of the claim that it names.
func IsMarked(v *core.PersistentVolume) bool { return namesClaim(v, markAnnotation) }

// WaitingIn returns the waiting volumes, the one that was created last first.
func WaitingIn(volumes []core.PersistentVolume) (all []Waiting) {
	for _, v := range volumes {
		if IsWaiting(&v) {
			all = append(all, Waiting{v})
		}
	}

	slices.SortStableFunc(all, func(a, b Waiting) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	return all
}

// Claim names the deleted claim as NAMESPACE/NAME.
func (w Waiting) Claim() string { return w.Spec.ClaimRef.Namespace + "/" + w.Spec.ClaimRef.Name }

func (w Waiting) String() string {
	return "the volume " + w.Name + " of the deleted claim " + w.Claim()
}

// Size returns the capacity in bytes.
func (w Waiting) Size() int64 { return w.Spec.Capacity.Storage().Value() }

// byProvisioner matches a name with the random UID of a claim. Restores name their volumes by a hash.
var byProvisioner = regexp.MustCompile(`^pvc-.{14}4`)

// BeganEmpty is false if a restore or a person has created the PersistentVolume, whose data is then older than it.
func (w Waiting) BeganEmpty() bool {
	return byProvisioner.MatchString(w.Name) && w.Annotations[StandsForAnnotation] == ""
}

// HasOtherName reports whether a second PersistentVolume stands for the same volume at Scaleway.
func (w Waiting) HasOtherName(volumes []core.PersistentVolume) bool {
	return slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
		return v.Name != w.Name && v.Spec.CSI != nil && AnyHandleOf(&v).ID() == AnyHandleOf(&w.PersistentVolume).ID()
	})
}

// Since returns the start of the volume's time, or zero if it is not dated.
func (w Waiting) Since() (since time.Time) {
	date, _ := w.dateAndNeed()
	since, _ = time.Parse(time.RFC3339, date) // otherwise it is dated again
	return since
}

// KeptForever reports whether only a person may delete the volume.
func (w Waiting) KeptForever() bool {
	_, err := time.ParseDuration(cmp.Or(w.Annotations[periodAnnotation], "0"))
	return err != nil
}

// Expires returns the end of the volume's time, or zero if it has none. A period can postpone that, but not advance it.
func (w Waiting) Expires(period time.Duration) (never time.Time) {
	if w.KeptForever() || w.Since().IsZero() || w.Need() == Needed {
		return never
	}
	return w.Since().Add(max(w.period(), period))
}

// Quota returns the bytes that may wait in the volume's namespace, or 0 for no limit. For a dated volume, settings can
// only raise that.
func (w Waiting) Quota(s Settings) int64 {
	quota := s.quotaOf(w)
	if w.Since().IsZero() {
		return quota
	}

	then, _ := strconv.ParseInt(w.Annotations[quotaAnnotation], 10, 64) // in doubt, it had no limit
	return looserQuota(quota, then)
}

func (w Waiting) period() time.Duration {
	period, _ := time.ParseDuration(w.Annotations[periodAnnotation]) // see KeptForever
	return period
}

// Mark makes the volume independent of the admission policy, if its PersistentVolume is not deleted.
func (w Waiting) Mark(ctx context.Context, api *kube.Client) error {
	if IsMarked(&w.PersistentVolume) {
		return nil
	}
	return w.patch(ctx, api, w.markedPolicy(), map[string]string{sinceAnnotation: ""})
}

// Date marks the volume, and starts its time.
func (w Waiting) Date(ctx context.Context, api *kube.Client, since time.Time, s Settings) error {
	return w.date(ctx, api, w.Need().withDate(since), s)
}

func (w Waiting) date(ctx context.Context, api *kube.Client, since string, s Settings) error {
	return w.patch(ctx, api, w.markedPolicy(), map[string]string{sinceAnnotation: since,
		periodAnnotation: max(w.period(), s.Period).String(),
		quotaAnnotation:  strconv.FormatInt(s.quotaOf(w), 10)})
}

// KeepForever keeps the volume until a person deletes it.
func (w Waiting) KeepForever(ctx context.Context, api *kube.Client) error {
	return w.patch(ctx, api, w.markedPolicy(), map[string]string{periodAnnotation: forever})
}

// RetainForever is KeepForever before the admission policy goes. A deleted PersistentVolume then vanishes, and leaves
// its volume at Scaleway.
func (w Waiting) RetainForever(ctx context.Context, api *kube.Client) error {
	return w.patch(ctx, api, core.PersistentVolumeReclaimRetain, map[string]string{periodAnnotation: forever})
}

// Discard lets the storage driver delete the volume.
func (w Waiting) Discard(ctx context.Context, api *kube.Client) error {
	return w.patch(ctx, api, core.PersistentVolumeReclaimDelete,
		map[string]string{discardAnnotation: claimUID(&w.PersistentVolume)})
}

// EndHold discards the volume only if nothing but the admission policy keeps it.
func (w Waiting) EndHold(ctx context.Context, api *kube.Client) error {
	if Retains(&w.PersistentVolume) {
		return nil
	}
	return w.Discard(ctx, api)
}

func (w Waiting) markedPolicy() core.PersistentVolumeReclaimPolicy {
	if w.DeletionTimestamp != nil {
		return w.Spec.PersistentVolumeReclaimPolicy
	}
	return core.PersistentVolumeReclaimRetain
}

// patch returns a conflict if the volume's spec or annotations have changed since it was read, because somebody may
// want it by now. Its phase and finalizers change by themselves after the mark.
func (w Waiting) patch(
	ctx context.Context, api *kube.Client, policy core.PersistentVolumeReclaimPolicy, annotations map[string]string,
) error {
	annotations[markAnnotation] = claimUID(&w.PersistentVolume)
	uri := kube.PersistentVolumes.Named(w.Name)

	harmless := func(err error) bool {
		var now core.PersistentVolume
		if !apierrors.IsConflict(err) || api.Get(ctx, uri, &now) != nil {
			return false
		}

		w.ResourceVersion = now.ResourceVersion
		return equality.Semantic.DeepEqual(now.Spec, w.Spec) && maps.Equal(now.Annotations, w.Annotations) &&
			now.DeletionTimestamp.Equal(w.DeletionTimestamp)
	}

	return retry.OnError(retry.DefaultRetry, harmless, func() error {
		metadata, err := json.Marshal(metav1.ObjectMeta{ResourceVersion: w.ResourceVersion, Annotations: annotations})
		if err != nil {
			return err
		}

		change := fmt.Sprintf(`{"metadata":%s,"spec":{"persistentVolumeReclaimPolicy":%q}}`, metadata, policy)
		if err := api.Patch(ctx, uri, json.RawMessage(change)); !apierrors.IsNotFound(err) {
			return err
		}
		return nil
	})
}

// DiscardCommand returns the command with which a user deletes the volume now.
func (w Waiting) DiscardCommand() advice.Command {
	// The test lets the command fail if the volume has got another claim since.
	const change = `[{"op":"test","path":"/spec/claimRef/uid","value":%[1]q},` +
		`{"op":"add","path":"/spec/persistentVolumeReclaimPolicy","value":"Delete"}%s]`

	uid := claimUID(&w.PersistentVolume)
	release := ""
	switch {
	case w.Status.Phase != waitingPhase:
	case len(w.Annotations) == 0:
		release = fmt.Sprintf(`,{"op":"add","path":"/metadata/annotations","value":{%q:%q}}`, discardAnnotation, uid)
	default:
		release = fmt.Sprintf(`,{"op":"add","path":"/metadata/annotations/bastide~1discard","value":%q}`, uid)
	}
	return advice.Kubectl("patch", "pv", w.Name, "--type", "json", "--patch", fmt.Sprintf(change, uid, release))
}

// RestoreCommand returns the command that gives the volume to its claim again.
func (w Waiting) RestoreCommand() advice.Command {
	ref := w.Spec.ClaimRef
	return advice.Bastide("restore", advice.Env, "--namespace", ref.Namespace, "--claim", ref.Name, "--volume", w.Name)
}

// PolicyInUse returns the reclaim policy that a volume has without its mark.
func PolicyInUse(v *core.PersistentVolume) core.PersistentVolumeReclaimPolicy {
	switch {
	case Waiting{*v}.KeptForever():
		return core.PersistentVolumeReclaimRetain
	case IsMarked(v):
		return core.PersistentVolumeReclaimDelete
	}
	return v.Spec.PersistentVolumeReclaimPolicy
}

// Unmark removes the annotations of a volume that goes back into use.
func Unmark(v *core.PersistentVolume) {
	for _, key := range []string{markAnnotation, sinceAnnotation, periodAnnotation, quotaAnnotation, discardAnnotation} {
		delete(v.Annotations, key)
	}
}

// CancelExpiry keeps a waiting volume of an etcd snapshot forever, because it may have been used or retained since.
func CancelExpiry(v *core.PersistentVolume) {
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, markAnnotation, claimUID(v))
	v.Annotations[periodAnnotation] = forever
	v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimRetain
}
