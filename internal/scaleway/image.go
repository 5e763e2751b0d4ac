package scaleway

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// images are the snapshots that bastide imported. One in error claims no step:
// nothing is ever made of it, and the step's next attempt removes it.
func (r *reader) images() {
	all := r.f.images
	if r.f.remains != nil {
		all = r.f.remains.snapshots
	}
	for _, s := range all {
		if !r.marked(s.Tags) || !strings.HasPrefix(stepOf(s.Tags), string(blueprint.KindSnapshot)+"/") || leaving(s) {
			continue
		}
		v := snapshotVerdict(s)
		step := stepOf(s.Tags)
		failed := ""
		if s.Status == block.SnapshotStatusError {
			step, failed = "", "its import failed: up deletes it and imports again when it needs it"
		}
		r.add(Item{failed: failed, Step: step, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone), Status: string(s.Status), Settled: v.Done, Broken: v.Failed,
			Created: orZero(s.CreatedAt), tags: s.Tags, Spec: snapshotSpec(s)})
	}
}

func leaving(s *block.Snapshot) bool {
	return s.Status == block.SnapshotStatusDeleting || s.Status == block.SnapshotStatusDeleted
}

func snapshotSpec(s *block.Snapshot) blueprint.Snapshot {
	return blueprint.Snapshot{Name: s.Name, Zone: string(s.Zone), Talos: tagged(s.Tags, blueprint.TagTalos),
		Schematic: tagged(s.Tags, blueprint.TagSchematic), Size: estate.Size(s.Size)}
}

// tagged is what a tag of the form KEY=VALUE says; "" without one.
func tagged(tags []string, key string) string {
	for _, t := range tags {
		if value, ok := strings.CutPrefix(t, key); ok {
			return value
		}
	}
	return ""
}

func snapshotVerdict(s *block.Snapshot) api.Verdict {
	v := api.Verdict{Status: string(s.Status)}
	switch s.Status {
	case block.SnapshotStatusAvailable, block.SnapshotStatusInUse, block.SnapshotStatusExporting:
		v.Done = true
	case block.SnapshotStatusError:
		v.Failed = fmt.Sprintf("Scaleway says that %s is in error: it could not create a disk from the object", s.ID)
	case block.SnapshotStatusLocked:
		v.Failed = fmt.Sprintf("Scaleway has locked %s", s.ID)
	}
	return v
}

// needless takes the image for settled where nothing will be made of it: an
// estate that runs lives on when its image is gone, and a snapshot needs no object.
func (inv *Inventory) needless(g *blueprint.Graph, live *plan.Live) {
	for _, s := range g.Steps {
		if want, ok := s.Spec.(blueprint.Snapshot); ok && !wanting(g, live, s.ID) {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, CloudID: live.Steps[s.ID].CloudID, Status: "not needed: all volumes exist", Settled: true,
				Spec: want}
		}
	}
	for _, s := range g.Steps {
		want, ok := s.Spec.(blueprint.ImageObject)
		if !ok {
			continue
		}
		needed := false
		for _, other := range g.Steps {
			snapshot, is := other.Spec.(blueprint.Snapshot)
			_, there := live.Steps[other.ID]
			needed = needed || is && snapshot.Object == s.ID && !there
		}
		if !needed {
			live.Steps[s.ID] = plan.Observed{Step: s.ID, Status: "not needed: its snapshot exists", Settled: true, Spec: want,
				Digest: inv.proven[s.ID]}
		}
	}
}

// wanting says that a volume is still to be made of a snapshot.
func wanting(g *blueprint.Graph, live *plan.Live, snapshot string) bool {
	for _, s := range g.Steps {
		if v, ok := s.Spec.(blueprint.Volume); ok && v.Image == snapshot {
			if _, there := live.Steps[s.ID]; !there {
				return true
			}
		}
	}
	return false
}

// applySnapshot imports the object that holds the disk, or waits for the import
// that an earlier run began. One that failed is removed first; one that another
// content went into is not used.
func (c *Cloud) applySnapshot(ctx context.Context, j job, want blueprint.Snapshot) (plan.Observed, error) {
	digest := ""
	if o, ok := j.known.Get(want.Object); ok {
		digest = o.Digest
	}
	s, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForImport,
		func(ctx context.Context) (*block.Snapshot, bool, error) { return c.usableImage(ctx, j.step, digest) },
		func(ctx context.Context) (*block.Snapshot, error) { return c.importImage(ctx, j, want, digest) })
	if err != nil {
		return plan.Observed{}, err
	}
	s, err = api.Until(ctx, c.Caller,
		api.Wait{What: fmt.Sprintf("%s (%s)", j.name(), s.ID), To: "become available", Limit: resources.ForImport,
			Fresh: fresh}, c.resources().ReadSnapshot(s.ID), snapshotVerdict)
	if err != nil {
		return plan.Observed{}, failedImport(s, err)
	}
	have := snapshotSpec(s)
	have.Object = want.Object
	return j.done(s.ID, string(s.Zone), string(s.Status), have), nil
}

// ErrImport means that Scaleway could not create a disk from an image file.
var ErrImport = errors.New("the import failed")

// failedImport says what becomes of an import that ended in error.
func failedImport(s *block.Snapshot, err error) error {
	if s == nil || s.Status != block.SnapshotStatusError {
		return err
	}
	return outcome.Fail(fmt.Sprintf("the import of the snapshot %s (%s) failed", s.Name, s.ID),
		"Scaleway does not say why it could not create a disk from the object",
		"run the command again: it deletes this snapshot and imports the object again; "+
			"if that fails too, delete the object with an S3 client, so that bastide builds it again; "+
			"if Scaleway takes no such file (image-import), import a Talos disk yourself, and write `snapshot: ID` and "+
			"`firstBootFirewall: false` under talos; meanwhile Scaleway bills what was created so far").Because(
		errors.Join(err, ErrImport))
}

// usableImage is the oldest snapshot of the step that may become or is a disk, of
// the content that is wanted where that is known. The step's own failed ones
// are removed: they are billed, and useless.
func (c *Cloud) usableImage(ctx context.Context, step blueprint.Step, digest string) (*block.Snapshot, bool, error) {
	all, err := c.resources().ListBlockSnapshots(ctx, stepTag(step))
	if err != nil {
		return nil, false, err
	}
	for _, s := range all {
		switch {
		case !c.ours(s.Tags, step) || leaving(s):
		case s.Status == block.SnapshotStatusError:
			it := Item{Kind: blueprint.KindSnapshot, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone)}
			if err := c.removeSnapshot(ctx, it); err != nil && !api.NotFound(err) {
				return nil, false, err
			}
		case contentDoubt(s.Tags, digest) == "":
			return s, true, nil
		}
	}
	return nil, false, nil
}

func (c *Cloud) importImage(ctx context.Context, j job, want blueprint.Snapshot, digest string) (*block.Snapshot, error) {
	if digest == "" {
		return nil, outcome.Fail(fmt.Sprintf("could not create the snapshot %s", want.Name), "there is no verified image file",
			"run the command again: it finds or builds the image file")
	}
	object, ok := j.known.Get(want.Object)
	file, is := object.Spec.(blueprint.ImageObject)
	if !ok || !is {
		return nil, fmt.Errorf("%s does not exist yet", want.Object)
	}
	return c.blocks.ImportSnapshotFromObjectStorage(&block.ImportSnapshotFromObjectStorageRequest{Zone: c.Zone, ProjectID: c.Project,
		Bucket: file.Bucket, Key: file.Key, Name: want.Name,
		Tags: append(blueprint.ImageTags(c.estate.Name, j.step, file.Arch, digest), c.extraTags...)}, scw.WithContext(ctx))
}

// removeImage waits for an import that still runs: until it ends it cannot be
// deleted.
func (c *Cloud) removeImage(ctx context.Context, it Item) error {
	_, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the snapshot " + it.Name, To: "finish its last change", Limit: resources.ForImport},
		c.resources().ReadSnapshot(it.CloudID), func(s *block.Snapshot) api.Verdict {
			return api.Verdict{Status: string(s.Status), Done: s.Status != block.SnapshotStatusCreating}
		})
	if err != nil {
		return err
	}
	return c.removeSnapshot(ctx, it)
}

var imageHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		switch name := c.estate.Talos.Snapshot; {
		case name == "":
			f.images, err = c.resources().ListBlockSnapshots(ctx, c.markTags())
		case !uuid.MatchString(name):
			f.snapshots, err = c.resources().SnapshotsNamed(ctx, name)
		}
		if err == nil && c.estate.Talos.Snapshot != "" && c.estate.TakesPoints() {
			f.points, err = c.resources().ListBlockSnapshots(ctx, c.markTags())
		}
		return err
	},
	claim:   (*reader).images,
	apply:   applying((*Cloud).applySnapshot),
	remove:  (*Cloud).removeImage,
	command: func(_, _ string) advice.Command { return advice.Bastide("image", "prune", advice.Env) },
}
