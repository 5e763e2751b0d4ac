package image

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	disk "bastide/internal/image"
	"bastide/internal/image/images"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/ui"
)

// The results of the commands.
type (
	List     = images.List
	Unpinned = images.Unpinned
	Checked  = images.Checked
)

// ListAll lists the images, and asks the nodes what they run: bastide keeps every image that a node
// may run.
func ListAll(ctx context.Context, s *session.Session) (*images.List, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	kept, err := s.Store()
	if err != nil {
		return nil, err
	}
	var inv *scaleway.Inventory
	var objects []store.StoredImage
	var cloudErr, storeErr error
	var wg sync.WaitGroup
	wg.Go(func() { inv, cloudErr = cloud.WholeInventory(ctx) })
	wg.Go(func() { objects, storeErr = kept.Images(ctx) })
	wg.Wait()
	if err := cmp.Or(cloudErr, storeErr); err != nil {
		return nil, err
	}
	cloud.LearnTypes(ctx, inv)
	out := images.Pin(s.Estate.With(estate.Roster{Unlisted: inv.Unlisted,
		Door: blueprint.DoorOf(s.Estate, inv.Booked())}), inv, objects)
	var nodes []talos.Running
	notAsked := ""
	if inv.HasServers() {
		nodes, notAsked = askNodes(ctx, s)
	}
	out.Ran(inv, nodes, notAsked)
	return out, ctx.Err()
}

// askNodes asks the nodes what they run. If it cannot, it returns the reason.
func askNodes(ctx context.Context, s *session.Session) (nodes []talos.Running, notAsked string) {
	there, err := s.Vault().Exists()
	if err != nil || !there {
		return nil, "there is no secrets bundle"
	}
	v, err := s.Survey(ctx, session.Request{})
	if err != nil && (v == nil || v.WrongCluster == nil) {
		return nil, err.Error()
	}
	if v.Cluster == nil {
		return nil, "bastide cannot reach them"
	}
	return v.Cluster.Running(ctx), ""
}

// Prune deletes the images that nothing uses.
func Prune(ctx context.Context, e operation.Env, show func(Unpinned)) error {
	look := func(ctx context.Context) (*List, error) { return ListAll(ctx, e.Session) }
	return operation.Run(ctx, e, e.User, look, func(_ context.Context, all *List) (*operation.Proposal, error) {
		unused := all.Unpinned()
		return &operation.Proposal{Title: "prune images of " + e.Estate.Name, Plan: unused.Plan(e.Estate.Name),
			Question: "Delete these images?",
			Show:     func() { show(unused) },
			Apply: func(ctx context.Context, report operation.Report) error {
				return remove(ctx, e.Session, unused, report)
			}}, nil
	})
}

// remove deletes images. It ignores those that no longer exist.
func remove(ctx context.Context, s *session.Session, u images.Unpinned, report operation.Report) error {
	cloud, err := s.Cloud(ctx)
	kept, unopened := s.ImageLayer(s.Estate).Uploads()
	if err = cmp.Or(err, unopened); err != nil {
		return err
	}
	p := u.Plan(s.Estate.Name)
	return s.Each(ctx, p, report, func(ctx context.Context, a plan.Action) error {
		if spec, ok := a.Step.Spec.(blueprint.ImageObject); ok {
			return kept.RemoveImage(ctx, spec.Key)
		}
		i := slices.IndexFunc(p.Actions, func(of plan.Action) bool { return of.Step.ID == a.Step.ID })
		return cloud.Delete(ctx, scaleway.Removal{Item: u.Snapshots[i].Item})
	})
}

// Described is the JSON output of image check.
type Described struct {
	File string `json:"file"`
	*disk.Result
}

// Check reads a disk image whole.
func Check(ctx context.Context, to ui.Printer, file string) (*Checked, error) {
	progress := to.Progress("", 1)
	defer progress.End()
	begun := time.Now()
	progress.Start("check")
	pace := images.Pace(func(text string, r images.Reading) { progress.Reading("check", text, ui.Reading(r)) })
	c, err := images.Check(ctx, file, 0, pace, to.Notice)
	if err != nil {
		progress.Failed("check", time.Since(begun), nil)
		return nil, err
	}
	progress.Done("check", time.Since(begun))
	return c, nil
}
