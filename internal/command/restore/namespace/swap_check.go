package namespace

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Check refuses a swap that would stop halfway, or leave an application down.
func (s *SwapSurvey) Check(ctx context.Context) error {
	var obstacles []string
	var volumes []NewVolume
	for _, x := range slices.DeleteFunc(slices.Clone(s.exchanges), s.done) {
		why, err := s.volumeObstacle(ctx, x)
		if err != nil {
			return err
		}
		if why != "" {
			obstacles = append(obstacles, why)
			continue
		}

		obstacles = slices.Concat(obstacles, s.oldClaimObstacles(x), s.refusedPods(ctx, x))

		why, err = s.newClaimObstacle(ctx, x)
		switch {
		case err != nil:
			return err
		case why != "":
			obstacles = append(obstacles, why)
		case s.existingVolume(x) == nil:
			volumes = append(volumes, s.newVolume(x))
		}
	}

	if len(obstacles) > 0 {
		if save := reclaim.SaveFirst(reclaim.Bind(s.have.claims, s.have.volumes)); !save.IsZero() {
			obstacles = slices.Insert(obstacles, 0, save.Text) // the others may advise to end a pod
		}
		return outcome.Refuse(nothingChanged, strings.Join(obstacles, "\n"), "correct that, and run the command again")
	}

	if len(volumes) == 0 {
		return nil
	}
	return s.Volumes.Fit(ctx, volumes)
}

// volumeObstacle returns why a claim cannot get its volume, or "" if it can.
func (s *SwapSurvey) volumeObstacle(ctx context.Context, x *exchange) (string, error) {
	target := s.existingVolume(x)
	if target == nil {
		return s.missingVolumeObstacle(ctx, x)
	}

	switch {
	case target.DeletionTimestamp != nil && target.Name == x.target, reclaim.StateOf(target) == reclaim.Deleting:
		return "the PersistentVolume " + x.target + " is being deleted", nil
	case target.Status.Phase == core.VolumeBound && s.have.ClaimOf(x.target) != x.Claim:
		return "the claim " + s.have.ClaimOf(x.target) + " uses the PersistentVolume " + x.target, nil
	case target.Spec.Capacity.Storage().Value() < x.size && target != s.have.VolumeOf(x.Claim):
		return x.Claim + " has outgrown the volume " + cmp.Or(x.Orphan.ID, x.target) +
			", so Kubernetes would give it an empty one; --as puts that volume into a new claim", nil
	}

	if target.Spec.Local != nil {
		gone, err := s.DiskGone(ctx, target.Name)
		if err != nil {
			return "", unread("the disk of the local volume "+target.Name, err)
		}
		if gone {
			return noDisk(target.Name), nil
		}
	}
	if lost, err := s.Deleted(ctx, string(reclaim.HandleOf(target))); err != nil || !lost {
		return "", err
	}
	return "Scaleway has no volume " + string(reclaim.HandleOf(target)) + " for the PersistentVolume " + x.target, nil
}

// missingVolumeObstacle returns why a volume that does not exist cannot be created, or "" if it can.
func (s *SwapSurvey) missingVolumeObstacle(ctx context.Context, x *exchange) (string, error) {
	switch {
	case x.Volume != "":
		return "there is no PersistentVolume " + x.Volume, nil
	case !x.Data.State.Usable():
		return x.Data.Lack(x.Data.Why), nil
	case reclaim.HandleOf(x.like) == "":
		return "neither the cluster nor " + x.Data.Origin() + " says how the volume of " + x.Claim + " is mounted", nil
	}

	why, err := s.Volumes.Unusable(ctx, x.Data.Volume)
	if err != nil {
		return "", err
	}
	if why == "" {
		return "", nil
	}
	return x.Data.Lack(why), nil
}

// oldClaimObstacles lists what would block the deletion of the old claim, or would not work again with the new one.
func (s *SwapSurvey) oldClaimObstacles(x *exchange) (lines []string) {
	if x.old == nil || x.Beside {
		return nil
	}

	for _, f := range x.old.Finalizers {
		if f != "kubernetes.io/pvc-protection" && f != swapFinalizer {
			lines = append(lines, "the finalizer "+f+" would keep the claim "+x.Claim+", while its pods are down")
		}
	}

	if owner := metav1.GetControllerOf(x.old); owner != nil && owner.Kind == "Pod" {
		lines = append(lines, "the claim "+x.Claim+" ends with the pod "+owner.Name+"; --as puts its data into a new claim")
	}

	if current := s.have.VolumeOf(x.Claim); current != nil && current.DeletionTimestamp != nil && !x.lost {
		lines = append(lines, "the PersistentVolume "+current.Name+" is being deleted, so the swap could not be undone; "+
			"--as puts the data into a new claim")
	}

	if pinned(x.old, "volumeName") && x.old.Spec.VolumeName != x.target {
		lines = append(lines, "the manifest of "+x.Claim+" names its volume, so it could not be applied again; "+
			"put the data into a new claim with --as, and let the workload use that")
	}
	return append(lines, s.podObstacles(x)...)
}

// podObstacles lists the pods of a claim that would block the swap, or would not start again.
func (s *SwapSurvey) podObstacles(x *exchange) (lines []string) {
	for _, p := range podsUsing(s.have.pods, x.Claim) {
		// A StatefulSet waits for its own claims. Any other new pod that has a node at once would hold the old claim.
		placed := slices.ContainsFunc(p.ManagedFields, func(f metav1.ManagedFieldsEntry) bool {
			return manages(f, "f:spec", "f:nodeName")
		})
		set, _ := s.have.templateOf(x.Claim)
		controlled := metav1.GetControllerOf(&p) != nil
		getsSuccessor := controlled && !kube.Finished(p)
		if placed && set == "" && getsSuccessor {
			lines = append(lines, "the pod "+p.Name+" gets its nodeName from its template; scale its workload to 0 first")
		}

		if !controlled && p.DeletionTimestamp == nil {
			lines = append(lines, advice.Sayf("no controller would create the pod %s again; keep its manifest, and run `%s`",
				p.Name, advice.Kubectl("delete", "pod", "--namespace", s.Namespace, p.Name)).Text)
		}
		lines = append(lines, s.zoneObstacles(x, p)...)
	}
	return lines
}

// refusedPods lists the pods whose successors a newer quota or Pod Security level would reject. Other refusals do not
// count, because a running pod has fields that admission has added.
func (s *SwapSurvey) refusedPods(ctx context.Context, x *exchange) (lines []string) {
	if x.old == nil || x.Beside {
		return nil
	}
	if x.old.DeletionTimestamp != nil { // the swap has to continue in any case
		return nil
	}

	for _, p := range podsUsing(s.have.pods, x.Claim) {
		if kube.Finished(p) {
			continue
		}

		next := core.Pod{GenerateName: "trial-", Labels: p.Labels, Spec: p.Spec}
		next.Spec.NodeName = ""
		next.Spec.EphemeralContainers = nil
		err := s.API.Create(ctx, kube.Pods.In(s.Namespace).Path(), true, next, nil)
		if !apierrors.IsForbidden(err) {
			continue
		}

		why := kube.Why(err)
		violatesPolicy := strings.Contains(why, "failed quota") || strings.Contains(why, "violates PodSecurity")
		noRoom := overQuota(err) && s.have.exceedsQuota("pods", "cpu", "memory")
		if violatesPolicy || noRoom {
			lines = append(lines, "the cluster would not let the pod "+p.Name+" start again: "+why)
		}
	}
	return lines
}

// zoneObstacles names a pod that no node could run, because its volumes would be in two zones.
func (s *SwapSurvey) zoneObstacles(x *exchange, p core.Pod) (lines []string) {
	for _, other := range kube.LastingClaimsOf(&p) {
		if zone := s.zoneOf(other); zone != "" && s.zoneOf(x.Claim) != "" && zone != s.zoneOf(x.Claim) {
			lines = append(lines, fmt.Sprintf("the pod %s would have %s in %s, and %s in %s; restore both from one point",
				p.Name, x.Claim, s.zoneOf(x.Claim), other, zone))
		}
	}
	return lines
}

// zoneOf returns the zone of a claim's volume after the swap, or "" if it is not known.
func (s *SwapSurvey) zoneOf(claim string) string {
	volume := s.have.VolumeOf(claim)
	for _, x := range s.exchanges {
		if x.Claim != claim {
			continue
		}

		volume = s.existingVolume(x)
		if volume == nil {
			return x.Data.Volume.Zone
		}
	}

	return reclaim.HandleOf(volume).Zone()
}

// newClaimObstacle returns why the new claim cannot be created with its data, or "" if it can.
func (s *SwapSurvey) newClaimObstacle(ctx context.Context, x *exchange) (string, error) {
	set, template := s.have.templateOf(x.Claim)
	isBlock := func(mode *core.PersistentVolumeMode) bool { return mode != nil && *mode == core.PersistentVolumeBlock }
	switch {
	case x.Beside && x.old != nil:
		return "the claim " + x.Claim + " exists; give --as another name", nil
	case x.Beside && set != "":
		return "the StatefulSet " + set + " would take the claim " + x.Claim + " for its own; give --as another name", nil
	case isBlock(x.like.Spec.VolumeMode) != isBlock(x.note.Claim.Spec.VolumeMode):
		return "the claim " + x.Claim + " has a different volumeMode than its data; --as puts the data into a new claim", nil
	case set != "" && !satisfies(x.note.Claim.Spec, template):
		return "the StatefulSet " + set + " asks for other access modes or volume attributes than " + x.Claim + " has, so " +
			"its claim would get an empty volume; --as puts the data into a new claim", nil
	case x.old == nil && s.have.claim(x.Claim) != nil:
		return "", nil
	}

	err := s.API.Create(ctx, kube.PersistentVolumeClaims.In(s.Namespace).Path(), true, x.newClaim(), nil)
	switch {
	case err == nil, apierrors.IsAlreadyExists(err):
		return "", nil
	case !kube.Refused(err):
		return "", unread("whether the cluster takes the claim "+x.Claim, err)
	case overQuota(err) && x.old != nil && !s.have.exceedsQuota(claimsResource, "requests.storage"):
		return "", nil // the old claim makes room
	}
	return "the cluster would refuse the new claim " + x.Claim + ": " + kube.Why(err), nil
}

// satisfies reports whether a claim has the volume attributes and access modes that a template asks for.
func satisfies(claim, template core.PersistentVolumeClaimSpec) bool {
	sameAttributes := equality.Semantic.DeepEqual(attributesOf(template), attributesOf(claim))
	return sameAttributes && sets.New(claim.AccessModes...).HasAll(template.AccessModes...)
}

func overQuota(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(kube.Why(err), "exceeded quota")
}

// exceedsQuota reports whether the namespace already uses more of a resource than a quota allows, which happens when
// the quota is lowered.
func (s *Storage) exceedsQuota(resources ...string) bool {
	for _, q := range s.quotas {
		for name, hard := range q.Status.Hard {
			meant := slices.ContainsFunc(resources, func(r string) bool { return strings.HasSuffix(string(name), r) })
			if meant && hard.Cmp(q.Status.Used[name]) < 0 {
				return true
			}
		}
	}
	return false
}
