package restore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/points"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// PointRestored describes the volumes and databases that were restored with etcd, as they were read afterwards.
type PointRestored struct {
	Volumes   int       `json:"volumes"` // claims that are bound to a volume from the point
	Databases int       `json:"databases"`
	WindowMS  int64     `json:"windowMs"`            // the data is at most this much newer than the etcd snapshot
	Undo      string    `json:"undo,omitempty"`      // the command that brings back the state before the restore
	UndoDoubt string    `json:"undoDoubt,omitempty"` // why that may fail
	UndoUntil time.Time `json:"undoUntil,omitzero"`  // no backup prunes its point before then
	Kept      []Kept    `json:"kept"`
	Duties    []string  `json:"duties,omitempty"` // what a person still has to do

	NewerPoint string `json:"newerPoint,omitempty"` // the latest restore point, if it is newer

	Readings  []dumps.Reading `json:"readings,omitempty"`
	Warnings  []string        `json:"warnings,omitempty"`  // what did not come back
	Unchecked []string        `json:"unchecked,omitempty"` // what could not be read

	faults []string         // those of the warnings that fail the restore
	repair []advice.Command // one command per fault; none after a rebuild, whose copy is in the old estate's folder
}

// failure returns an error if a claim does not have the data of the restore point. r can be nil.
func (r *PointRestored) failure() error {
	if r == nil || len(r.faults) == 0 {
		return nil
	}

	do := advice.Sayf("keep the old estate and its copies; `%s` names the claims whose volumes are retained",
		advice.Bastide("status", advice.Env))
	if len(r.repair) > 0 {
		do = advice.Sayf("stop whatever deletes those claims, and then run `%s`", advice.Sequence(r.repair...))
	}
	return outcome.Fail("the cluster is restored, but not every claim has the data of the point",
		strings.Join(r.faults, "\n"), do)
}

// Kept is data that the cluster no longer uses.
type Kept struct {
	What    string       `json:"what"`
	Monthly price.Amount `json:"month"`         // euros
	Delete  string       `json:"delete"`        // the command; empty for a volume that the undo lacks
	Why     string       `json:"why,omitempty"` // why it should be kept
}

func (s *pointStores) Result(ctx context.Context, v *operation.Survey) (*PointRestored, error) {
	defer activity.Begin(ctx, "reading the volumes and databases back")()
	r := &PointRestored{WindowMS: s.point.Window().Milliseconds(), Kept: []Kept{}}

	var volumesErr error
	if err := s.readVolumes(ctx, v, r); err != nil {
		r.Unchecked = append(r.Unchecked, "the volumes, because they could not be read: "+err.Error())
		volumesErr = outcome.Unproven(outcome.CannotTell("the restored volumes could not be read back", "",
			"run the command again, which only finishes this restore").Because(err))
	}

	s.addUndo(ctx, r)
	r.NewerPoint = newCatalog(s.env, s.points).NewerThan(s.point.ID)

	databasesErr := s.databases.readBack(ctx, s.undo(), r)
	return r, errors.Join(databasesErr, volumesErr, ctx.Err())
}

// readVolumes follows each claim to its volume at Scaleway, and checks that this was created from the restore point.
func (s *pointStores) readVolumes(ctx context.Context, v *operation.Survey, r *PointRestored) error {
	if len(s.point.Volumes) == 0 {
		return nil
	}

	handles, err := boundVolumes(ctx, v)
	if err != nil {
		return err
	}

	// faults has one entry for each volume of the restore point, which is empty if the claim has its data.
	faults, err := api.Each(ctx, s.newVolumes(), func(ctx context.Context, want namespace.NewVolume) (string, error) {
		claim := want.From.Namespace + "/" + want.From.Claim
		handle, bound := handles[claim]
		if !bound {
			return "the claim " + claim + " is gone, is being deleted, or has no volume", nil
		}

		restored, err := s.volumes.volume(want).Is(ctx, handle.Zone(), handle.ID())
		if err != nil {
			return "", err
		}
		if restored {
			return "", nil
		}
		return fmt.Sprintf("the claim %s has the volume %s, and nothing shows that it is from the point", claim, handle), nil
	})
	if err != nil {
		return err
	}

	for i, volume := range s.point.Volumes {
		if faults[i] == "" {
			r.Volumes++
			continue
		}

		r.Warnings = append(r.Warnings, faults[i])
		if s.etcd.deletions.mayGo(volume.Namespace + "/" + volume.Claim) { // Kubernetes is expected to delete this claim
			continue
		}

		r.faults = append(r.faults, faults[i])
		if s.entry.Rebuild == "" {
			from := restores.Source{Point: s.point.ID, Replica: s.entry.Replica}
			r.repair = append(r.repair, restores.ForClaims(volume.Namespace, []string{volume.Claim}, from).Command())
		}
	}
	return nil
}

// boundVolumes returns the handles of the volumes in the running cluster, by NAMESPACE/CLAIM. It leaves out claims that
// are being deleted.
func boundVolumes(ctx context.Context, v *operation.Survey) (map[string]reclaim.Handle, error) {
	client, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer client.Close()

	claims, err := client.List[core.PersistentVolumeClaim](ctx)
	if err != nil {
		return nil, err
	}
	alive := map[types.UID]bool{}
	for _, claim := range claims {
		alive[claim.UID] = claim.DeletionTimestamp == nil
	}

	volumes, err := client.List[core.PersistentVolume](ctx)
	if err != nil {
		return map[string]reclaim.Handle{}, err
	}

	handles := map[string]reclaim.Handle{}
	for _, pv := range volumes {
		if ref := pv.Spec.ClaimRef; ref != nil && pv.Spec.CSI != nil && alive[ref.UID] {
			handles[ref.Namespace+"/"+ref.Name] = reclaim.AnyHandleOf(&pv)
		}
	}
	return handles, nil
}

// addUndo adds the undo point and the old volumes to the result. It offers to delete an old volume only if the undo
// point currently includes a volume snapshot of it.
func (s *pointStores) addUndo(ctx context.Context, r *PointRestored) {
	all, listErr := s.keeper.List(ctx)
	if listErr == nil {
		s.points = all
	}

	undo := s.undo()
	if undo.ID != "" {
		command := advice.Bastide("restore", advice.Env, "--point", undo.ID)
		hasUntriedDump := len(s.entry.Skipped()) > 0 // the undo dump of a skipped database is not tried
		if undo.State == points.Partial || hasUntriedDump {
			command = command.With("--partial")
		}
		r.Undo = command.String()
		r.UndoUntil = undoExpiry(ctx, s.env, undo.ID)
		r.UndoDoubt = s.entry.Undo().Doubt
		r.Kept = append(r.Kept, Kept{What: "the restore point " + undo.ID, Monthly: undo.Monthly,
			Delete: advice.Bastide("backup", "delete", advice.Env, undo.ID).String(), Why: "the undo needs it"})
	}

	claims := s.oldVolumes(undo)
	old, err := s.writers.Detached(ctx, slices.Collect(maps.Keys(claims)))
	if err != nil {
		s.env.Notice(advice.Sayf("the old volumes could not be listed: %s; `%s` names them", err.Error(),
			advice.Bastide("doctor", advice.Env)).Text)
	}

	// After an error, the volumes that could be listed are still reported.
	proven := r.Volumes == len(s.point.Volumes)
	for _, v := range old {
		kept := Kept{What: "the old volume of " + claims[v.ID], Monthly: price.Monthly(v.Spec)}
		inUndo := slices.ContainsFunc(undo.Volumes, func(saved store.PointVolume) bool { return saved.VolumeID == v.ID })
		hasClaim := func(saved store.PointVolume) bool { return saved.Namespace+"/"+saved.Claim == claims[v.ID] }

		switch {
		case inUndo && !proven:
			kept.Why = "keep it until each claim has its data"
		case inUndo && listErr != nil:
			kept.Why = "keep it, because the undo could not be checked: " + listErr.Error()
		case inUndo && r.UndoDoubt == lacksLastWrites:
			kept.Why = "only " + v.ID + " contains its last writes"
		case inUndo:
			kept.Delete = v.Delete.String()
		case slices.ContainsFunc(undo.Volumes, hasClaim): // an earlier restore took it out of use
			continue
		default:
			kept.Why = "the undo point does not include it, so " + v.ID + " may be the only copy of its data"
		}
		r.Kept = append(r.Kept, kept)
	}
}
