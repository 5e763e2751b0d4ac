package scaleway

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

var uuid = regexp.MustCompile(`(?i)^[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}$`)

// CheckSnapshot refuses a snapshot of the file, by name or UUID, that is missing,
// ambiguous, unfinished or broken. It is called before anything is created, and never
// by destroy.
func (c *Cloud) CheckSnapshot(ctx context.Context) error {
	for _, zone := range c.used() {
		nodes := c.estate.Nodes()
		if len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n estate.Node) bool { return n.Zone == string(zone) && !isMetal(n) }) {
			continue // the home can be without one
		}
		if err := c.in(zone).checkSnapshot(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cloud) checkSnapshot(ctx context.Context) error {
	ref := c.estate.Talos.Snapshot
	s, err := c.findSnapshot(ctx, ref)
	if err != nil {
		return err
	}
	what := fmt.Sprintf("cannot create a volume from the snapshot %s", ref)
	switch s.Status {
	case block.SnapshotStatusAvailable, block.SnapshotStatusInUse:
		return nil
	case block.SnapshotStatusCreating:
		return outcome.Refuse(what, "it is not ready yet", "run the command again when it is available; an import takes some minutes")
	}
	return outcome.Refuse(what, fmt.Sprintf("it is %s (%s)", s.Status, s.ID),
		"import the Talos disk again and name the new snapshot in talos.snapshot")
}

func (c *Cloud) findSnapshot(ctx context.Context, ref string) (*block.Snapshot, error) {
	what := fmt.Sprintf("cannot create a volume from the snapshot %s", ref)
	if uuid.MatchString(ref) {
		s, err := c.blocks.GetSnapshot(&block.GetSnapshotRequest{Zone: c.Zone, SnapshotID: ref}, scw.WithContext(ctx))
		if api.NotFound(err) {
			return nil, outcome.Refuse(what, fmt.Sprintf("%s has no such snapshot", c.Zone),
				"correct talos.snapshot or import the Talos disk in that zone").Because(err)
		}
		if err != nil {
			return nil, c.CannotTell(what, err)
		}
		return s, nil
	}
	all, err := c.resources().SnapshotsNamed(ctx, ref)
	if err != nil {
		return nil, err
	}
	switch len(all) {
	case 0:
		return nil, outcome.Refuse(what, fmt.Sprintf("the project has no snapshot of that name in %s", c.Zone),
			"correct talos.snapshot or import the Talos disk in that zone")
	case 1:
		return all[0], nil
	}
	return nil, outcome.Refuse(what, fmt.Sprintf("%d snapshots in %s have that name: %s and %s", len(all), c.Zone, all[0].ID, all[1].ID),
		"set talos.snapshot to the ID of one of them")
}

// applyVolume makes a volume from the snapshot or blank. It is made before its
// server, because only so can it have tags and its own IOPS from the start.
func (c *Cloud) applyVolume(ctx context.Context, j job, want blueprint.Volume) (plan.Observed, error) {
	v, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForVolume,
		claimed(c, j.step, stepTag(j.step),
			planned(j, c.resources().ListVolumes, func(v *block.Volume) string { return v.ID }),
			func(v *block.Volume) []string { return v.Tags }),
		func(ctx context.Context) (*block.Volume, error) { return c.createVolume(ctx, j, want) })
	if err != nil {
		return plan.Observed{}, err
	}
	settled := api.Wait{What: j.name(), To: "become available", Limit: resources.ForVolume, Fresh: fresh}
	if v, err = api.Until(ctx, c.Caller, settled, c.resources().ReadVolume(v.ID), resources.VolumeVerdict); err != nil {
		return plan.Observed{}, err
	}
	if change := volumeChange(v, want); change != nil {
		change.Zone, change.VolumeID = c.Zone, v.ID
		if err := c.Steady(ctx, resources.ForVolume, func(ctx context.Context) error {
			return errOf(c.blocks.UpdateVolume(change, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
		if v, err = c.volumeAs(ctx, j.name(), v.ID, want); err != nil {
			return plan.Observed{}, err
		}
	}
	seen, _ := j.known.Get(j.step.ID)
	have, _ := seen.Spec.(blueprint.Volume)
	if have.Key.Untagged && resources.ServerOf(v) != "" {
		if err := (retagger{c}).restoreKeyTags(ctx, v, have.Key.Reported); err != nil {
			return plan.Observed{}, err
		}
		if err := c.noteKey(ctx, j.step.Node, resources.ServerOf(v)); err != nil {
			return plan.Observed{}, err
		}
	}
	want.Key.Encrypted = have.Key.Encrypted || slices.Contains(v.Tags, blueprint.TagEncrypted)
	return j.done(v.ID, want.Zone, string(v.Status), want), nil
}

func (c *Cloud) createVolume(ctx context.Context, j job, want blueprint.Volume) (*block.Volume, error) {
	size := scw.Size(want.Size)
	req := &block.CreateVolumeRequest{Zone: c.Zone, ProjectID: c.Project, Name: j.step.Name, Tags: c.tags(j.step),
		PerfIops: scw.Uint32Ptr(uint32(want.IOPS))}
	if pool, _, _ := c.estate.ParseName(j.step.Node); c.estate.Encrypts(estate.Node{Pool: pool}) {
		req.Tags = append(req.Tags, blueprint.TagEncrypted, blueprint.TagKeyServer+blueprint.NoKeyYet)
	}
	switch {
	case want.Image != "":
		id, err := j.id(want.Image)
		if err != nil {
			return nil, err
		}
		req.FromSnapshot = &block.CreateVolumeRequestFromSnapshot{SnapshotID: id, Size: &size}
	case want.Snapshot == "":
		req.FromEmpty = &block.CreateVolumeRequestFromEmpty{Size: size}
	default:
		s, err := c.findSnapshot(ctx, want.Snapshot)
		if err != nil {
			return nil, err
		}
		req.FromSnapshot = &block.CreateVolumeRequestFromSnapshot{SnapshotID: s.ID, Size: &size}
	}
	return c.blocks.CreateVolume(req, scw.WithContext(ctx))
}

// volumeChange is what can and must be changed in place: IOPS either way, size
// only upwards.
func volumeChange(v *block.Volume, want blueprint.Volume) *block.UpdateVolumeRequest {
	change := &block.UpdateVolumeRequest{}
	if iopsOf(v) != want.IOPS {
		change.PerfIops = scw.Uint32Ptr(uint32(want.IOPS))
	}
	if estate.Size(v.Size) < want.Size {
		size := scw.Size(want.Size)
		change.Size = &size
	}
	if v.Name != want.Name {
		change.Name = &want.Name
	}
	if change.PerfIops == nil && change.Size == nil && change.Name == nil {
		return nil
	}
	return change
}

// volumeAs waits until a change has come into force: right after it the volume
// may still show what it was.
func (c *Cloud) volumeAs(ctx context.Context, name, id string, want blueprint.Volume) (*block.Volume, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: name, To: "take its new settings", Limit: resources.ForVolume},
		c.resources().ReadVolume(id),
		func(v *block.Volume) api.Verdict {
			j := resources.VolumeVerdict(v)
			j.Done = j.Done && volumeChange(v, want) == nil
			return j
		})
}

func iopsOf(v *block.Volume) int {
	if v.Specs == nil || v.Specs.PerfIops == nil {
		return 0
	}
	return int(*v.Specs.PerfIops)
}

// volumeSpec leaves out the snapshot, which only means something next to the one
// that is wanted: see Inventory.origin.
func (r refs) volumeSpec(v *block.Volume) blueprint.Volume {
	return blueprint.Volume{Name: v.Name, Zone: string(v.Zone), Size: estate.Size(v.Size), IOPS: iopsOf(v)}
}

var volumeHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.volumes, err = listOurs(ctx, c, f, c.resources().ListVolumes)
		return err
	},
	claim:   (*reader).volumes,
	apply:   applying((*Cloud).applyVolume),
	remove:  (*Cloud).removeVolume,
	command: deleteInZone("block", "volume"),
}
