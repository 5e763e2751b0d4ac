package scaleway

import (
	"context"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

const (
	forTransfer   = 12 * time.Hour  // an export or import of a full volume; Scaleway names no rate
	forExportFile = 5 * time.Minute // from the end of an export until its file is there
)

// SnapshotFile moves the snapshot of a point's volume to and from a QCOW2 file in a bucket of the zone's region.
type SnapshotFile struct {
	Cloud             *Cloud
	Zone, Bucket, Key string
}

// Export returns when the file is written. The function size reads its size, which is 0 until then.
func (f SnapshotFile) Export(ctx context.Context, id string, size func(context.Context) (int64, error)) (int64, error) {
	c := f.Cloud.in(scw.Zone(f.Zone))
	req := &block.ExportSnapshotToObjectStorageRequest{Zone: c.Zone, SnapshotID: id, Bucket: f.Bucket, Key: f.Key}
	err := c.Steady(ctx, resources.ForVolume, func(ctx context.Context) error {
		return errOf(c.blocks.ExportSnapshotToObjectStorage(req, scw.WithContext(ctx)))
	})
	if err != nil && !api.Uncertain(err) { // after a lost answer, the file shows whether it worked
		return 0, c.Failed("could not export the snapshot "+id+" to the bucket "+f.Bucket, err)
	}
	var written int64
	busy := time.Now()
	look := func(ctx context.Context) (*block.Snapshot, error) {
		s, err := c.resources().ReadSnapshot(id)(ctx)
		if err != nil || s.Status == block.SnapshotStatusExporting {
			busy = time.Now()
			return s, err
		}
		written, err = size(ctx)
		return s, err
	}
	wait := api.Wait{What: "the snapshot " + id, To: "finish its export", Limit: forTransfer}
	_, err = api.Until(ctx, c.Caller, wait, look, func(s *block.Snapshot) api.Verdict {
		return api.Verdict{Status: string(s.Status), Done: written > 0 || time.Since(busy) > forExportFile}
	})
	if err == nil && written == 0 {
		err = outcome.Fail("the export of the snapshot "+id+" wrote no file to the bucket "+f.Bucket,
			"Scaleway gives no reason; a policy or encryption of the bucket can be one",
			"run the command again; if it fails again, "+removePolicy)
	}
	return written, err
}

// AwaitExports waits for exports that a stopped run has begun, because their files are still to come.
func (p PointSnapshots) AwaitExports(ctx context.Context) error {
	const busy = string(block.SnapshotStatusExporting)
	wait := api.Wait{What: "an earlier export", To: "end", Limit: forTransfer}
	return errOf(api.Until(ctx, p.Cloud.Caller, wait, p.List, func(all []Item) api.Verdict {
		return api.Verdict{Status: busy, Done: !slices.ContainsFunc(all, func(it Item) bool { return it.Status == busy })}
	}))
}

// Import returns the ID of a ready snapshot of a point's volume. If the zone has none, it calls stage, which writes
// the file, and imports that.
func (f SnapshotFile) Import(ctx context.Context, point, volume, name string, stage func() error) (string, error) {
	c := f.Cloud.in(scw.Zone(f.Zone))
	what := "could not import the snapshot " + name
	var failed []string
	find := func(ctx context.Context) (*block.Snapshot, bool, error) {
		all, err := c.resources().ListBlockSnapshots(ctx, []string{tagVolume + volume})
		for _, s := range all {
			ours := c.marked(s.Tags) && tagged(s.Tags, tagPoint) == point && tagged(s.Tags, tagVolume) == volume
			if ours && !leaving(s) && !slices.Contains(failed, s.ID) {
				return s, true, err
			}
		}
		return nil, false, err
	}
	s, found, err := find(ctx)
	if err != nil {
		return "", c.CannotTell(what, err)
	}
	if found {
		if id, err := f.imported(ctx, s); id != "" || err != nil {
			return id, err
		}
		failed = append(failed, s.ID)
	}
	if err := stage(); err != nil {
		return "", err
	}
	req := &block.ImportSnapshotFromObjectStorageRequest{Zone: c.Zone, ProjectID: c.Project, Bucket: f.Bucket,
		Key: f.Key, Name: name, Tags: []string{blueprint.TagEstate + c.estate.Name, tagPoint + point, tagVolume + volume}}
	s, err = api.Ensure(ctx, c.Caller, resources.ForImport, find, func(ctx context.Context) (*block.Snapshot, error) {
		return c.blocks.ImportSnapshotFromObjectStorage(req, scw.WithContext(ctx))
	})
	if err != nil {
		return "", c.Failed(what, err)
	}
	id, err := f.imported(ctx, s)
	if id == "" && err == nil {
		err = outcome.Fail(what, "Scaleway does not say why it could not create a disk from the file",
			"run the command again; if it fails again, "+removePolicy).Because(ErrImport)
	}
	return id, err
}

// imported waits for an import. It deletes a snapshot that ends in error, and then returns no ID.
func (f SnapshotFile) imported(ctx context.Context, s *block.Snapshot) (string, error) {
	c := f.Cloud.in(s.Zone)
	wait := api.Wait{What: "the snapshot " + s.Name, To: "become available", Limit: forTransfer, Fresh: true}
	last, err := api.Until(ctx, c.Caller, wait, c.resources().ReadSnapshot(s.ID), snapshotVerdict)
	switch {
	case err == nil:
		return s.ID, nil
	case last == nil || last.Status != block.SnapshotStatusError:
		return "", err
	}
	it := Item{Kind: blueprint.KindClusterSnapshot, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone)}
	return "", c.Delete(ctx, Removal{Item: it})
}

// removePolicy is the advice for a failed transfer, because Scaleway does not say whether one passes a bucket policy.
const removePolicy = "remove any bucket policy with `store: {policy: false, exclude: []}`"
