package scaleway

import (
	"context"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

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
