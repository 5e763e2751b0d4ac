package session

import (
	"cmp"
	"context"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// blockedSafeguards says why the add-ons backup and maintain cannot be applied, if they differ from the file. A file gets
// them by default, so an estate may need a repair before it has their API keys.
func (s *Session) blockedSafeguards(ctx context.Context, v *Survey) map[string]string {
	blocked := map[string]string{}
	for _, a := range plan.Make(v.Graph, v.Live).Actions {
		name := a.Step.Name
		if a.Step.Kind != blueprint.KindAddOn || !estate.IsSafeguard(name) {
			continue
		}

		err := cmp.Or(v.Estate.UnmetFor(name), v.LeftOut(a.Step))
		if secret := v.Estate.KeySecrets()[name]; err == nil && secret != "" && a.Op != plan.Keep && v.Reader == nil {
			_, err = s.Key(ctx, name, secret)
		}
		if err != nil {
			blocked[name], _ = outcome.Explain(err)
		}
	}
	return blocked
}
