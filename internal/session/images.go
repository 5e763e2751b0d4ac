package session

import (
	"context"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/image/images"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
)

// proveSnapshots finds out which image snapshot belongs to a step, by the digest of the image file. It reads the bucket
// only if a snapshot is needed or several claim the step, so a running estate can be planned while its bucket cannot be
// read.
func (s *Session) proveSnapshots(ctx context.Context, g *blueprint.Graph, inv *scaleway.Inventory, always bool) error {
	for _, step := range g.Steps {
		want, ok := step.Spec.(blueprint.Snapshot)
		if !ok {
			continue
		}

		claims := inv.Claims(step.ID)
		if claims == 0 {
			continue
		}
		if claims == 1 && !always && !inv.Needed(g, step.ID) {
			continue
		}

		file, _ := g.Step(want.Object)
		bucket, err := s.Store()
		if err != nil {
			return err
		}
		found, _, err := bucket.Image(ctx, file.Spec.(blueprint.ImageObject).Key)
		if err != nil {
			return err
		}

		digest := ""
		if found != nil {
			digest = found.Digest
		}
		inv.Prove(step.ID, want.Object, digest)
	}
	return nil
}

// ImageLayer returns the layer that builds images. Its uploads are retried for longer than other calls, because a new
// run would have to download the image again. They check the lock before each part.
func (s *Session) ImageLayer(e *estate.Estate) *images.Layer {
	return &images.Layer{
		Estate:  e,
		Bucket:  s.Store,
		Step:    s.Say,
		Factory: factory.Options{LookupEnv: s.config.LookupEnv, UserAgent: s.config.UserAgent, Notice: s.config.Notice},
		Uploads: sync.OnceValues(func() (*store.Store, error) {
			o := s.API()
			o.Retry = api.Retry{Attempt: 2 * time.Minute, Budget: 10 * time.Minute}
			o.Decorators = append(o.Decorators, api.Guard(s.BeforeChange))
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
