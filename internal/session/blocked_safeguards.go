package session

import (
	"cmp"
	"context"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// blockedSafeguards says why the add-ons backup and maintain cannot be applied, if they differ from the file. A file
// gets them by default, so an estate may need a repair before it has their API keys.
func (s *Session) blockedSafeguards(ctx context.Context, v *Survey) map[string]string {
	blocked := map[string]string{}
	p := plan.Make(v.Graph, v.Live)
	for _, a := range p.Actions {
		name := a.Step.Name
		if a.Step.Kind != blueprint.KindAddOn || !estate.IsSafeguard(name) {
			continue
		}

		err := cmp.Or(v.Estate.UnmetFor(name), s.partial.KeyError(name))
		if secret := v.Estate.KeySecrets()[name]; err == nil && secret != "" && a.Op != plan.Keep && v.Reader == nil {
			_, err = s.Key(ctx, name, secret)
		}
		if err == nil && name == estate.MaintainName {
			if blocks, noBinary := v.Installer.Check(p); blocks {
				err = noBinary
			}
		}
		if err != nil {
			blocked[name], _ = outcome.Explain(err)
		}
	}
	return blocked
}

// keepSafeguard makes one of those add-ons count as up to date, together with what only it needs.
func (v *Survey) keepSafeguard(name string) {
	v.keepAddOn(name)
	if name == estate.MaintainName {
		v.keepStep(blueprint.PodRegistryStep(v.Estate))
	}
}

// postponeNewSafeguards leaves out the blocked add-ons that the cluster does not have yet.
func postponeNewSafeguards(ctx context.Context, s *Session, v *Survey) {
	for name, why := range s.blockedSafeguards(ctx, v) {
		if _, installed := v.Live.Get(blueprint.ID(blueprint.KindAddOn, name)); !installed {
			v.keepSafeguard(name)
			s.Warn([]string{leftOutLine(name, why)})
		}
	}
}
