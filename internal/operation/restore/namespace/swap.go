package namespace

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Annotations of PersistentVolumes.
const (
	swapAnnotation     = "bastide/swap" // the swapNote of a volume that is reserved for a claim
	replacesAnnotation = loss.ReplacesAnnotation
	replacedAnnotation = reclaim.ReplacedAnnotation
)

// swapNote is what a later run needs to finish a swap, when the claim and its pods may be gone.
type swapNote struct {
	Claim  *core.PersistentVolumeClaim        `json:"claim"`
	Policy core.PersistentVolumeReclaimPolicy `json:"policy"` // that the volume gets in the end

	Returns bool `json:"returns,omitempty"` // see exchange.returns
}

func noteOf(v *core.PersistentVolume) (n swapNote) {
	if v != nil {
		_ = json.Unmarshal([]byte(v.Annotations[swapAnnotation]), &n) // without one, no swap has reserved it
	}
	return n
}

// Swap gives claims other volumes while their controllers run. It reserves each volume for its claim's name before it
// deletes that claim. So whoever creates the claim again, it gets that volume, and never an empty one.
type Swap struct {
	API               *kube.Client
	Estate, Namespace string
	Run               string // random; the names of new volumes follow from it, so a repeated run finds them
	Wishes            []Wish
	Volumes           Volumes
	// Deleted says whether Scaleway certainly lacks the volume ZONE/ID.
	Deleted func(ctx context.Context, handle string) (bool, error)
}

// Wish is the data that one claim gets.
type Wish struct {
	Claim   string
	Beside  bool         // the claim is a new one, and the data is of another
	Data    source.Claim // from a point
	Objects *Content     // of that point; nil if they cannot be read
	Volume  string       // or else in this PersistentVolume
	Orphan  Orphan       // or in this volume
}

// Storage is the claims of a namespace, with their volumes and their users.
type Storage struct {
	namespace string
	claims    []core.PersistentVolumeClaim
	volumes   []core.PersistentVolume
	pods      []core.Pod
	sets      []apps.StatefulSet
	quotas    []core.ResourceQuota
}

func inNamespace(name, resource string) string { return "/api/v1/namespaces/" + name + "/" + resource }
func setsURI(namespace string) string {
	return "/apis/apps/v1/namespaces/" + namespace + "/statefulsets"
}

const claimsResource = "persistentvolumeclaims"

// ReadStorage refuses a namespace that does not exist.
func ReadStorage(ctx context.Context, api *kube.Client, name string) (*Storage, error) {
	live, err := findNamespace(ctx, api, name)
	if err != nil {
		return nil, err
	}
	if live == nil {
		return nil, outcome.Refuse(nothingChanged, "there is no namespace "+name,
			advice.Run(advice.Bastide("restore", advice.Env, "--namespace", name), "brings it back with its claims"))
	}
	s := &Storage{namespace: name}
	s.volumes, s.claims, err = reclaim.List(ctx, api)
	s.claims = slices.DeleteFunc(s.claims, func(c core.PersistentVolumeClaim) bool { return c.Namespace != name })
	if err == nil {
		s.pods, err = kube.List[core.Pod](ctx, api, inNamespace(name, "pods"), nil)
	}
	if err == nil {
		s.sets, err = kube.List[apps.StatefulSet](ctx, api, setsURI(name), nil)
	}
	if err == nil {
		s.quotas, err = kube.List[core.ResourceQuota](ctx, api, inNamespace(name, "resourcequotas"), nil)
	}
	if err != nil {
		return nil, unread("the claims of "+name, err)
	}
	return s, nil
}

// Swapping says whether a swap in a namespace has reserved a volume or paused an operator, and can still be finished.
func Swapping(ctx context.Context, api *kube.Client, name string) (bool, error) {
	live, err := api.Find(ctx, reference("v1", "Namespace", "", name))
	if err != nil || live == nil || live.GetDeletionTimestamp() != nil {
		return false, err
	}
	reserved, err := reservedIn(ctx, api, name)
	if len(reserved) > 0 || err != nil {
		return len(reserved) > 0, err
	}
	return hasPausedDatabase(ctx, api, name)
}

func reservedIn(ctx context.Context, api *kube.Client, namespace string) ([]core.PersistentVolume, error) {
	all, err := kube.List[core.PersistentVolume](ctx, api, volumesURI, nil)
	return slices.DeleteFunc(all, func(v core.PersistentVolume) bool {
		return noteOf(&v).Claim == nil || v.Spec.ClaimRef == nil || v.Spec.ClaimRef.Namespace != namespace
	}), err
}

// attributesOf is nil for a claim without a VolumeAttributesClass.
func attributesOf(claim core.PersistentVolumeClaimSpec) *string {
	if name := claim.VolumeAttributesClassName; name != nil && *name != "" {
		return name
	}
	return nil
}

func (s *Storage) claim(name string) *core.PersistentVolumeClaim {
	if i := slices.IndexFunc(s.claims, func(c core.PersistentVolumeClaim) bool { return c.Name == name }); i >= 0 {
		return &s.claims[i]
	}
	return nil
}

func (s *Storage) volume(name string) *core.PersistentVolume {
	if i := slices.IndexFunc(s.volumes, func(v core.PersistentVolume) bool { return v.Name == name }); i >= 0 {
		return &s.volumes[i]
	}
	return nil
}

// ClaimOf is the claim of this namespace that a PersistentVolume has or had; empty if there is none.
func (s *Storage) ClaimOf(volume string) string {
	v := cmp.Or(s.volume(volume), s.volume(substituteName(volume)))
	if v != nil && v.Spec.ClaimRef != nil && v.Spec.ClaimRef.Namespace == s.namespace {
		return v.Spec.ClaimRef.Name
	}
	return ""
}

// VolumeOf is nil unless a claim has one. Any claim can name any volume, so only the volume says whose it is.
func (s *Storage) VolumeOf(claim string) *core.PersistentVolume {
	if c := s.claim(claim); c != nil && s.ClaimOf(c.Spec.VolumeName) == claim {
		return s.volume(c.Spec.VolumeName)
	}
	return nil
}

// HandleOf is ZONE/ID of a volume in Block Storage, and empty for any other.
func HandleOf(v *core.PersistentVolume) string {
	if v == nil || v.Spec.CSI == nil || v.Spec.CSI.Driver != driver {
		return ""
	}
	return v.Spec.CSI.VolumeHandle
}

// templateOf finds the StatefulSet that would create a claim of this name, and what it would ask for.
func (s *Storage) templateOf(claim string) (set string, spec core.PersistentVolumeClaimSpec) {
	for _, set := range s.sets {
		for _, template := range set.Spec.VolumeClaimTemplates {
			ordinal, has := strings.CutPrefix(claim, template.Name+"-"+set.Name+"-")
			if _, err := strconv.ParseUint(ordinal, 10, 32); has && err == nil {
				return set.Name, template.Spec
			}
		}
	}
	return "", spec
}

func claimsOfPod(p core.Pod) (names []string) {
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// holding are the pods that keep a claim from being deleted. One that has no node does not.
func holding(pods []core.Pod, claim string) []core.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool {
		return p.Spec.NodeName == "" || !slices.Contains(claimsOfPod(p), claim)
	})
}

// exchange is the swap of one claim.
type exchange struct {
	Wish
	target string                      // the PersistentVolume that it gets
	note   swapNote                    // without a claim if nothing says what that looks like
	old    *core.PersistentVolumeClaim // that has to go; nil if there is none
	before string                      // the PersistentVolume that it had; empty if there is none
	lost   bool                        // that has no volume at Scaleway
	like   *core.PersistentVolume      // the target, or the volume of which it is a copy
	size   int64                       // the most bytes that anybody asks for
	rivals []*core.PersistentVolume    // that an earlier swap has reserved
}

// SwapSurvey is how far a swap has come.
type SwapSurvey struct {
	Swap
	have      *Storage
	exchanges []*exchange
	databases []swappedDatabase
}

// Look only reads.
func (w Swap) Look(ctx context.Context) (*SwapSurvey, error) {
	have, err := ReadStorage(ctx, w.API, w.Namespace)
	if err != nil {
		return nil, err
	}
	s := &SwapSurvey{Swap: w, have: have}
	for _, wish := range w.Wishes {
		x := s.exchangeOf(wish)
		if handle := HandleOf(have.volume(x.before)); handle != "" {
			if x.lost, err = w.Deleted(ctx, handle); err != nil {
				return nil, err
			}
		}
		w.dropDeletedOwners(ctx, x)
		s.exchanges = append(s.exchanges, x)
	}

	s.databases, err = s.findDatabases(ctx)
	return s, err
}

// dropDeletedOwners keeps the garbage collector from deleting the new claim for the reason that it deleted the old one.
// An owner that cannot be read stays.
func (w Swap) dropDeletedOwners(ctx context.Context, x *exchange) {
	if x.note.Claim == nil {
		return
	}

	claim := x.note.Claim.DeepCopy()
	claim.OwnerReferences = slices.DeleteFunc(claim.OwnerReferences, func(r metav1.OwnerReference) bool {
		owner, err := w.API.Find(ctx, reference(r.APIVersion, r.Kind, w.Namespace, r.Name))
		return err == nil && (owner == nil || owner.GetUID() != r.UID || owner.GetDeletionTimestamp() != nil)
	})
	x.note.Claim = claim
}

func (s *SwapSurvey) exchangeOf(wish Wish) *exchange {
	x := &exchange{Wish: wish, target: s.have.nameInUse(wish.Volume)}
	if x.target == "" {
		data := cmp.Or(x.Orphan.ID, x.Data.Volume.SnapshotID)
		x.target = "pvc-" + uuid.NewSHA1(uuid.Nil, []byte(s.Run+"/"+x.Claim+"/"+data)).String()
	}
	for i, v := range s.have.volumes {
		if s.have.ClaimOf(v.Name) == x.Claim && v.Name != x.target && noteOf(&v).Claim != nil {
			x.rivals = append(x.rivals, &s.have.volumes[i])
		}
	}
	target := s.have.volume(x.target)
	present := s.have.VolumeOf(x.Claim)
	if live := s.have.claim(x.Claim); live != nil && (live.Spec.VolumeName != x.target || live.DeletionTimestamp != nil) {
		x.old = live
	}
	switch {
	case noteOf(target).Claim == nil && x.keepsVolume(): // nothing is replaced, so there is nothing to undo
	case noteOf(target).Claim != nil, target != nil && target == present:
		x.before = target.Annotations[replacesAnnotation]
	case present != nil:
		x.before = present.Name
	case len(x.rivals) > 0 && x.rivals[0].Annotations[replacesAnnotation] != x.target:
		x.before = x.rivals[0].Annotations[replacesAnnotation]
	}
	s.describeClaim(x, target, present)
	return x
}

// describeClaim says what the new claim and its volume look like. What the cluster has now counts before the point.
func (s *SwapSurvey) describeClaim(x *exchange, target, present *core.PersistentVolume) {
	savedClaim, savedVolume := x.Objects.claimAndVolume(x.Data.Volume.Claim)
	x.like = cmp.Or(s.existingVolume(x), savedVolume, s.have.VolumeOf(x.Data.Volume.Claim))
	if x.like == nil {
		return
	}
	x.note = swapNote{Policy: policyOf(cmp.Or(present, x.like)), Claim: noteOf(target).Claim}
	for _, rival := range x.rivals {
		x.note.Claim = cmp.Or(x.note.Claim, noteOf(rival).Claim)
	}
	x.note.Claim = cmp.Or(x.old, x.note.Claim, s.have.claim(x.Claim), savedClaim)
	if x.Beside || x.note.Claim == nil { // without labels and owners, no controller takes it for its own
		x.note.Claim = claimFor(x.Claim, x.like)
	}
	rescued := x.like.Annotations[replacedAnnotation] == "" && (x.old != nil || present == nil)
	waitsAgain := reclaim.IsWaiting(x.like) && reclaim.PolicyInUse(x.like) != retain
	onlyCopy := x.Orphan.ID != "" || (x.Volume != "" && (x.Beside || rescued) && !waitsAgain)
	if onlyCopy { // it may be deleted again
		x.note.Policy = cmp.Or(noteOf(target).Policy, core.PersistentVolumeReclaimRetain)
	}
	x.note.Returns = noteOf(target).Returns || (noteOf(target).Claim == nil && x.returns(present))
	_, template := s.have.templateOf(x.Claim)
	x.size = max(template.Resources.Requests.Storage().Value(), x.note.Claim.Spec.Resources.Requests.Storage().Value())
}

// policyOf is the reclaim policy that a volume has outside of a swap.
func policyOf(v *core.PersistentVolume) core.PersistentVolumeReclaimPolicy {
	return cmp.Or(noteOf(v).Policy, core.PersistentVolumeReclaimPolicy(v.Annotations[replacedAnnotation]),
		reclaim.PolicyInUse(v))
}

// claimAndVolume are nil unless the snapshot has both. The claim has no owners, because those may be gone.
func (c *Content) claimAndVolume(name string) (*core.PersistentVolumeClaim, *core.PersistentVolume) {
	if c == nil {
		return nil, nil
	}
	for _, o := range c.objects {
		stored := c.volumes[text(o, "spec", "volumeName")]
		var claim core.PersistentVolumeClaim
		var volume core.PersistentVolume
		convert := runtime.DefaultUnstructuredConverter.FromUnstructured
		if isClaim(o) && o.GetName() == name && stored != nil &&
			convert(o.Object, &claim) == nil && convert(stored.Object, &volume) == nil {
			claim.OwnerReferences = nil
			return &claim, &volume
		}
	}
	return nil, nil
}

func (s *SwapSurvey) newVolume(x *exchange) NewVolume {
	size := max(x.size, x.Data.Volume.Size, x.note.Claim.Status.Capacity.Storage().Value())
	return NewVolume{Name: s.Estate + "-" + x.target, Size: size, From: x.Data.Volume}
}

// done says that a claim has its volume, and that nothing of the swap is left.
func (s *SwapSurvey) done(x *exchange) bool {
	present := s.have.VolumeOf(x.Claim)
	return present != nil && x.old == nil && noteOf(present).Claim == nil && len(x.rivals) == 0
}
