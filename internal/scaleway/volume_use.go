package scaleway

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// VolumeUse says when a server last had a volume.
type VolumeUse struct {
	Idle     bool      // certainly no server has it now
	Detached time.Time // zero if Scaleway does not say
}

// UseOf reads the volume ZONE/ID, which may be in any project. One that is gone is idle.
func (a Attachments) UseOf(ctx context.Context, handle string) (unknown VolumeUse, _ error) {
	place, id, hasZone := strings.Cut(handle, "/")
	zone := scw.Zone(place)
	if !hasZone || a.Cloud.leavesOut(zone) {
		return unknown, nil
	}

	v, err := a.Cloud.blocks.GetVolume(&block.GetVolumeRequest{Zone: zone, VolumeID: id}, scw.WithContext(ctx))
	switch {
	case api.NotFound(err):
		return VolumeUse{Idle: true}, nil
	case err != nil:
		return unknown, a.Cloud.in(zone).CannotTell("could not read "+called("volume", "", id, place), err)
	}

	return VolumeUse{Idle: resources.ServerOf(v) == "", Detached: orZero(v.LastDetachedAt)}, nil
}

// precaution is the name of the snapshot that SnapshotCommand takes.
const precaution = "before-restore"

// HasSnapshot reports whether a detached volume has a finished snapshot from after its last use.
func (a Attachments) HasSnapshot(ctx context.Context, v BlockVolume) (bool, error) {
	zone := scw.Zone(v.Zone)
	list, err := a.Cloud.blocks.ListSnapshots(&block.ListSnapshotsRequest{Zone: zone, VolumeID: &v.ID},
		scw.WithContext(ctx), scw.WithAllPages())
	if err != nil {
		return false, a.Cloud.in(zone).CannotTell("could not list the snapshots of "+called("volume", "", v.ID, v.Zone), err)
	}

	return slices.ContainsFunc(list.Snapshots, func(s *block.Snapshot) bool {
		ofVolume := s.ParentVolume != nil && s.ParentVolume.ID == v.ID
		recent := !orZero(s.CreatedAt).Before(v.Detached) && (!v.Detached.IsZero() || s.Name == precaution)
		return ofVolume && recent && s.Status == block.SnapshotStatusAvailable
	}), nil
}

// SnapshotCommand returns the command with which a person takes such a snapshot.
func (v BlockVolume) SnapshotCommand() advice.Command {
	return advice.Command{"scw", "block", "snapshot", "create", "volume-id=" + v.ID, "name=" + precaution,
		"project-id=" + v.read.ProjectID, "zone=" + v.Zone, "--wait"}
}
