package scaleway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

const (
	forBusyVolume = time.Minute     // until a volume takes a snapshot; it widens the point's window
	forSnapshotGB = 2 * time.Second // on top of ForVolume; 50 GB took 30 s
)

// VolumeSnapshot is a snapshot that a point wants. Take fills in the fields from ID on.
type VolumeSnapshot struct {
	Name, Zone, VolumeID string

	ID     string
	Size   int64 // bytes
	IOPS   int
	Failed string // why there is no usable snapshot
}

// Take starts all snapshots, and then waits for them together. One that fails does not stop the others.
func (p PointSnapshots) Take(ctx context.Context, point string, all []VolumeSnapshot) error {
	err := api.Together(ctx, len(all), func(ctx context.Context, i int) error {
		if err := p.start(ctx, point, &all[i]); api.NotFound(err) {
			all[i].Failed = noSuchVolume + all[i].VolumeID
		} else if err != nil {
			all[i].Failed = "its snapshot was not created: " + err.Error()
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	return p.await(ctx, all)
}

// These phrases are part of a stored format: the records of restore points contain them, and VolumeIsLost reads them.
const (
	foreignZone  = " is not a zone of "
	noSuchVolume = "Scaleway has no volume "
	declaredLost = " was declared lost"
)

// VolumeIsLost says that a snapshot failed because there is no volume to save. It takes the text of Failed, which the
// records of points keep.
func VolumeIsLost(failed string) bool {
	return strings.HasPrefix(failed, noSuchVolume) || strings.HasSuffix(failed, declaredLost) ||
		strings.Contains(failed, foreignZone) // a rebuild left it behind
}

func (p PointSnapshots) start(ctx context.Context, point string, s *VolumeSnapshot) error {
	if p.Cloud.estate.Lost(s.Zone) {
		return errors.New(s.Zone + declaredLost)
	}
	if !slices.Contains(p.Cloud.all(), scw.Zone(s.Zone)) {
		return fmt.Errorf("%q"+foreignZone+"%s", s.Zone, p.Cloud.Region)
	}
	c := p.Cloud.in(scw.Zone(s.Zone))
	volume, err := c.resources().ReadVolume(s.VolumeID)(ctx)
	if err != nil {
		return err
	}
	if volume.Specs != nil {
		s.IOPS = int(orZero(volume.Specs.PerfIops))
	}
	req := &block.CreateSnapshotRequest{Zone: c.Zone, ProjectID: c.Project, VolumeID: s.VolumeID, Name: s.Name,
		Tags: []string{blueprint.TagEstate + c.estate.Name, tagPoint + point, tagVolume + s.VolumeID}}
	req.Tags = append(req.Tags, c.extraTags...)
	sent := false
	find := func(ctx context.Context) (*block.Snapshot, bool, error) {
		if !sent { // the point is new, so only a lost answer can have left one
			return nil, false, nil
		}
		all, err := c.resources().ListBlockSnapshots(ctx, []string{tagVolume + s.VolumeID})
		i := slices.IndexFunc(all, func(b *block.Snapshot) bool {
			return c.marked(b.Tags) && tagged(b.Tags, tagPoint) == point && tagged(b.Tags, tagVolume) == s.VolumeID
		})
		if i < 0 {
			return nil, false, err
		}
		return all[i], true, err
	}
	made, err := api.Ensure(ctx, c.Caller, forBusyVolume, find, func(ctx context.Context) (*block.Snapshot, error) {
		sent = true
		return c.blocks.CreateSnapshot(req, scw.WithContext(ctx))
	})
	if err == nil {
		s.ID = made.ID
		s.Size = int64(max(made.Size, volume.Size))
	}
	return err
}

// await polls listings, so that many snapshots need no more calls than few. One that is not ready in time has failed.
func (p PointSnapshots) await(ctx context.Context, all []VolumeSnapshot) error {
	limit := resources.ForVolume
	for _, s := range all {
		limit = max(limit, resources.ForVolume+time.Duration(estate.Size(s.Size)/estate.GB)*forSnapshotGB)
	}
	begun := time.Now()
	ready := api.Wait{What: "the snapshots of the volumes", To: "become available", Limit: limit}
	return errOf(api.Until(ctx, p.Cloud.Caller, ready, p.List, func(listed []Item) api.Verdict {
		pending := 0
		for i := range all {
			if !all[i].settle(listed, time.Since(begun), limit) {
				pending++
			}
		}
		return api.Verdict{Done: pending == 0, Status: fmt.Sprintf("creating %d of %d", pending, len(all))}
	}))
}

// settle says whether the snapshot is ready or has failed, and notes a failure.
func (s *VolumeSnapshot) settle(listed []Item, waited, limit time.Duration) bool {
	i := slices.IndexFunc(listed, func(it Item) bool { return it.CloudID == s.ID })
	switch {
	case s.Failed != "" || (i >= 0 && listed[i].Settled):
		return true
	case i < 0 && waited > api.ForVisible:
		s.Failed = "its snapshot " + s.ID + " has disappeared"
	case i >= 0 && (listed[i].Status == string(block.SnapshotStatusError) || waited > limit):
		s.Failed = "its snapshot " + s.ID + " has the status " + listed[i].Status
	}
	return s.Failed != ""
}
