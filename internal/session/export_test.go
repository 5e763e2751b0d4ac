package session

import (
	"context"
	"maps"

	"bastide/internal/blueprint"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/talos"
)

var Dialer = func(s *Session, v *Survey) talos.Dialer { return s.dialer(context.Background(), v) }

var OpenDoor = openDoor

// LookForImage reads the cloud and returns the layer that builds the image.
func LookForImage(ctx context.Context, s *Session) (run.Layer, *Survey, error) {
	v, err := s.surveyCloud(ctx, true)
	if err != nil {
		return nil, nil, err
	}
	maps.DeleteFunc(v.Live.Steps, func(_ string, o plan.Observed) bool {
		_, file := o.Spec.(blueprint.ImageObject)
		return file // the layer observes it itself
	})
	return s.image, v, nil
}
