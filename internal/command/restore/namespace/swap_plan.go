package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// The other steps of a swap.
const (
	kindVolume blueprint.Kind = "claim-volume"
	kindPods   blueprint.Kind = "pods"
	kindPause  blueprint.Kind = "operator"
)

const nothingChanged = "nothing was changed"

// Plan returns the steps of the swap. It has none if each claim has its volume. All volumes are ready before the first
// pod stops.
func (s *SwapSurvey) Plan(place blueprint.Place) plan.Plan {
	p := plan.Plan{Estate: s.Estate, Place: place}
	var earlier []string
	addStage := func(actions ...plan.Action) {
		after := slices.Clone(earlier)
		for _, a := range actions {
			a.Step.ID = blueprint.ID(a.Step.Kind, a.Step.Name)
			a.After = after
			earlier = append(earlier, a.Step.ID)
			p.Actions = append(p.Actions, a)
		}
	}

	var volumes, claims []plan.Action
	for _, x := range slices.DeleteFunc(slices.Clone(s.exchanges), s.done) {
		volumes = append(volumes, plan.Action{Step: blueprint.Step{Kind: kindVolume, Name: x.Claim}, Op: plan.Create,
			Disruption: plan.None, Reason: s.describeVolume(x)})

		claim := plan.Action{Step: blueprint.Step{Kind: kindClaim, Name: x.Claim}, Op: plan.Create, Disruption: plan.None,
			Reason: "gets that volume"}
		if x.before != "" && !x.lost {
			claim.Op = plan.Update
			claim.Reason += "; its old one is kept"
			claim.Losses = []plan.Loss{{What: "the present data of the claim", Replaced: true}}
		}
		claims = append(claims, claim)
	}

	addStage(volumes...)
	for _, d := range s.fences {
		addStage(plan.Action{Step: blueprint.Step{Kind: kindFence, Name: d.GetName()}, Op: plan.Update,
			Disruption: plan.None, Reason: fenceReason})
	}

	addStage(s.forDatabases(kindPause, "is paused for this database")...)
	if s.Replaces() {
		pods := plan.Action{Step: blueprint.Step{Kind: kindPods, Name: s.Namespace}, Op: plan.Update,
			Disruption: plan.None, Reason: "those that use these claims stop together, and start again"}
		for _, b := range s.otherDeletedClaims() {
			pods.Detail.Note(b.Warning())
		}
		addStage(pods)
	}

	addStage(claims...)
	addStage(s.forDatabases(kindPrimary, "the operator is resumed, with the instance that wrote last to these volumes")...)
	return p
}

func (s *SwapSurvey) forDatabases(kind blueprint.Kind, reason string) (all []plan.Action) {
	for _, d := range s.databases {
		all = append(all, plan.Action{Step: blueprint.Step{Kind: kind, Name: d.GetName()}, Op: plan.Update,
			Disruption: plan.None, Reason: reason})
	}
	return all
}

func (s *SwapSurvey) describeVolume(x *exchange) string {
	if x.Orphan.ID != "" {
		return "a new PersistentVolume for the volume " + x.Orphan.ID
	}
	if x.Volume != "" || x.like == nil {
		return "reserves the PersistentVolume " + x.target
	}
	return "a new volume of " + words.GB(s.newVolume(x).Size) + " from " + x.Data.Origin()
}

// Replaces reports whether the swap has to delete an existing claim.
func (s *SwapSurvey) Replaces() bool {
	return slices.ContainsFunc(s.exchanges, func(x *exchange) bool { return x.old != nil && !x.Beside })
}

// ReplacesData reports whether a claim which exists gets another volume.
func (s *SwapSurvey) ReplacesData() bool {
	return slices.ContainsFunc(s.exchanges, (*exchange).replacesData)
}

func (x *exchange) replacesData() bool { return x.old != nil && !x.Beside && !x.keepsVolume() }

// keepsVolume reports whether a deleted claim is only created again, with the volume that it has.
func (x *exchange) keepsVolume() bool { return x.old != nil && x.old.Spec.VolumeName == x.target }

// returns reports whether a claim only gets back the volume that it has lost. That undoes no earlier restore.
func (x *exchange) returns(current *core.PersistentVolume) bool {
	restoredSince := current != nil && current.Name != x.Volume && !loss.Succeeds(current.Name, x.Volume)
	return x.Volume != "" && x.like.Annotations[reclaim.ReplacedAnnotation] == "" && !restoredSince
}

// RolledBack names the claims whose data comes from this restore, and no longer from an earlier one.
func (s *SwapSurvey) RolledBack() (claims []string) {
	for _, x := range s.exchanges {
		if !x.Beside && !x.note.Returns {
			claims = append(claims, x.Claim)
		}
	}
	return claims
}

// otherDeletedClaims returns the terminating claims outside the swap, whose deletion completes when it stops their
// pods.
func (s *SwapSurvey) otherDeletedClaims() []reclaim.Binding {
	return slices.DeleteFunc(reclaim.Bind(s.have.claims, s.have.volumes), func(b reclaim.Binding) bool {
		stopped := slices.ContainsFunc(s.exchanges, func(x *exchange) bool {
			return x.old != nil && slices.ContainsFunc(podsUsing(s.have.pods, x.Claim), b.MountedBy)
		})
		return !b.Terminating() || s.swaps(b.Claim.Name) || !stopped
	})
}

// Stops names the pods that are deleted for a claim.
func (s *SwapSurvey) Stops(claim string) string {
	var names []string
	if s.exchange(claim).old != nil {
		for _, p := range podsUsing(s.have.pods, claim) {
			names = append(names, p.Name)
		}
	}
	return some(names)
}

func (s *SwapSurvey) exchange(claim string) *exchange {
	return s.exchanges[slices.IndexFunc(s.exchanges, func(x *exchange) bool { return x.Claim == claim })]
}

// Swapped is a claim after a swap.
type Swapped struct {
	Claim  string `json:"claim"`
	Point  string `json:"point,omitempty"`
	Volume string `json:"volume"`         // its PersistentVolume
	Kept   string `json:"kept,omitempty"` // the one that it had before
}

// ReadBack returns the result of the swap. It fails unless each claim is now bound to its volume.
func (s *SwapSurvey) ReadBack(ctx context.Context) (all []Swapped, err error) {
	have, err := ReadStorage(ctx, s.API, s.Namespace)
	if err != nil {
		return nil, outcome.Unproven(err)
	}

	for _, x := range s.exchanges {
		v := have.VolumeOf(x.Claim)
		if v == nil || v.Name != x.target || have.claim(x.Claim).DeletionTimestamp != nil {
			return nil, outcome.Fail("the claim "+x.Claim+" does not have its restored volume",
				"something has deleted it again, as Argo CD does if it is not in git", "correct that, and run the command again")
		}

		done := Swapped{Claim: x.Claim, Point: x.Data.Backup.ID, Volume: v.Name}
		if kept := have.volume(x.before); kept != nil && kept.DeletionTimestamp == nil {
			done.Kept = kept.Name
		}
		all = append(all, done)
	}
	return all, nil
}
