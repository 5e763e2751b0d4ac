package session

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/image/factory"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
	"bastide/internal/talos"
)

// Build is the plan of an image build.
type Build struct {
	Plan   plan.Plan
	Digest string // of the existing image; empty if there is none
	survey *Survey
	source *images.Layer
}

// ImagePlan plans the image that the file asks for, even if nothing needs it now.
func (s *Session) ImagePlan(ctx context.Context) (*Build, error) {
	if err := images.Makes(s.Estate); err != nil {
		return nil, err
	}
	v, err := s.surveyCloud(ctx, true)
	if err != nil {
		return nil, err
	}
	b, g, inv := &Build{survey: v, source: s.image}, v.Graph, v.Inventory
	for _, i := range inv.Images() {
		if i.Second && i.Doubt != "" {
			s.config.Notice(fmt.Sprintf("bastide does not use the snapshot %s (%s): %s; bastide image prune deletes it if no volume uses it",
				i.Name, i.CloudID, i.Doubt))
		}
	}
	for _, o := range v.Live.Steps {
		if o.Digest != "" {
			b.Digest = o.Digest
		}
	}
	for _, i := range inv.Images() {
		if _, wanted := g.Step(i.Step); wanted && !i.Second && b.Digest == "" {
			b.Digest = i.Digest
		}
	}
	b.Plan = plan.Make(g, v.Live)
	b.Plan.Notes, b.Plan.Strays = nil, nil
	b.Plan.Actions = slices.DeleteFunc(b.Plan.Actions, func(a plan.Action) bool { return !isImage(a.Step.Kind) })
	b.skipFile()
	return b, nil
}

// skipFile does not upload the image file again if its snapshot exists.
func (b *Build) skipFile() {
	made := !slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindSnapshot && a.Op != plan.Keep && a.Op != plan.Wait
	})
	for i, a := range b.Plan.Actions {
		if made && a.Step.Kind == blueprint.KindImageObject {
			b.Plan.Actions[i] = plan.Action{Step: a.Step, Op: plan.Keep, Disruption: plan.None}
		}
	}
}

func isImage(k blueprint.Kind) bool {
	return k == blueprint.KindImageObject || k == blueprint.KindSnapshot
}

// CanBuild checks the source before anything is written: the Image Factory, or the file that from
// names. If the image exists, that file must have the same content.
func (s *Session) CanBuild(ctx context.Context, b *Build, from string) error {
	if from != "" && len(s.Estate.Arches()) > 1 {
		return outcome.Refuse("cannot use "+from+" as the image of "+s.Estate.Name, "the estate has Instances with x86_64 and with arm64, and a disk is for one of them",
			"build the images without --from")
	}
	switch {
	case from == "" && !images.Made(b.Plan):
		return nil
	case from != "" && b.Digest == "":
		return s.image.Look(ctx, from)
	}
	c, err := s.image.CheckSource(ctx, from)
	if err != nil || from == "" || c.Result.Digest == b.Digest {
		return err
	}
	return outcome.Refuse("cannot use "+from+" as the image of "+s.Estate.Name,
		fmt.Sprintf("an image of this version and schematic exists with another digest: %s%s, and the file has %s", b.Digest,
			b.madeFrom(), c.Result.Digest),
		"use the existing one, or add --replace to rebuild it if nothing uses it")
}

// CanReplace checks the source of the new image before the old one is deleted.
func (s *Session) CanReplace(ctx context.Context, from string) error {
	_, err := s.image.CheckSource(ctx, from)
	return err
}

func (s *Session) Build(ctx context.Context, b *Build, from string, report func(run.Event)) error {
	s.image.From = from
	return s.walk(ctx, b.survey, b.Plan, report)
}

// Images lists the images, and asks the nodes what they run: bastide keeps every image that a node
// may run.
func (s *Session) Images(ctx context.Context) (*images.List, error) {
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
	s.Estate.PlainDisk = inv.PlainDisk(s.Estate.Talos)
	out := images.Pin(s.Estate, inv, objects)
	var nodes []talos.Running
	notAsked := ""
	if inv.HasServers() {
		nodes, notAsked = s.askNodes(ctx)
	}
	out.Ran(inv, nodes, notAsked)
	return out, ctx.Err()
}

// askNodes asks the nodes what they run. If it cannot, it returns the reason.
func (s *Session) askNodes(ctx context.Context) (nodes []talos.Running, notAsked string) {
	there, err := s.Vault().Exists()
	if err != nil || !there {
		return nil, "there is no secrets bundle"
	}
	v, err := s.survey(ctx)
	if err != nil {
		return nil, err.Error()
	}
	if v.Cluster == nil {
		return nil, "bastide cannot reach them"
	}
	return v.Cluster.Running(ctx), ""
}

// Replaced is what has to be deleted before the image can be rebuilt.
func (s *Session) Replaced(ctx context.Context) (images.Unpinned, error) {
	if err := images.Makes(s.Estate); err != nil {
		return images.Unpinned{}, err
	}
	i, err := s.Images(ctx)
	if err != nil {
		return images.Unpinned{}, err
	}
	return i.Replaced(s.Estate.Name)
}

// Prune deletes unused images. It ignores those that no longer exist.
func (s *Session) Prune(ctx context.Context, u images.Unpinned, report func(run.Event)) error {
	kept, err := s.image.Uploads()
	if err != nil {
		return err
	}
	p := u.Plan(s.Estate.Name)
	return s.each(ctx, p, report, func(ctx context.Context, a plan.Action) error {
		if spec, ok := a.Step.Spec.(blueprint.ImageObject); ok {
			return kept.RemoveImage(ctx, spec.Key)
		}
		i := slices.IndexFunc(p.Actions, func(of plan.Action) bool { return of.Step.ID == a.Step.ID })
		return s.cloud.Delete(ctx, scaleway.Removal{Item: u.Snapshots[i].Item})
	})
}

// imageLayer builds images. Its uploads get more time than other calls, because parts of an image
// are large, and check the lock before each part.
func (s *Session) imageLayer() *images.Layer {
	return &images.Layer{
		Estate: s.Estate, Bucket: s.Store, Step: s.say,
		Factory: factory.Options{LookupEnv: s.config.LookupEnv, UserAgent: s.config.UserAgent, Notice: s.config.Notice},
		Uploads: sync.OnceValues(func() (*store.Store, error) {
			o := s.reach()
			o.Retry = api.Retry{Attempt: 2 * time.Minute, Budget: 10 * time.Minute}
			o.Decorators = append(o.Decorators, api.Guard(s.beforeChange))
			return s.bucket(o)
		}),
		Reading: func(step string) func(read, total int64) {
			return images.Pace(func(text string, r images.Reading) {
				if s.config.Reading != nil {
					s.config.Reading(step, text, r)
				}
			})
		},
	}
}

func (s *Session) say(step, text string) {
	if s.config.Step != nil {
		s.config.Step(step, text)
	}
}
