package session

import (
	"context"
	"fmt"
	"strings"

	"bastide/internal/blueprint"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/scaleway/tofu"
)

// ExportTofu returns the estate's cloud resources as configuration for OpenTofu. It only reads, and
// asks no node. An estate that differs from its file is exported too: people also leave when up fails.
func (s *Session) ExportTofu(ctx context.Context) (tofu.Configuration, error) {
	inv, g, err := s.read(ctx)
	if err != nil {
		return tofu.Configuration{}, err
	}
	s.notices(inv.Warnings)
	details := s.cloud.Details(inv)
	var all []tofu.Resource
	for _, it := range inv.Items {
		if it.Second {
			it.Step = ""
		}
		all = append(all, tofu.Resource{Kind: it.Kind, Step: it.Step, Name: it.Name, ID: it.CloudID, Zone: it.Zone, Spec: it.Spec,
			Details: details[it.CloudID]})
	}
	c := tofu.Export(s.Estate, g, all)
	if c.Resources == 0 {
		return c, outcome.Refuse("there is nothing to export", "the project has no resource of "+s.Estate.Name,
			"check name and scaleway.project in the file, or create the estate: bastide up "+s.config.Path)
	}
	s.noticeDifferences(plan.Make(g, inv.Live(g)))
	return c, nil
}

// noticeDifferences names the first cloud resources that a plan would change.
func (s *Session) noticeDifferences(p plan.Plan) {
	const named = 3
	var differ []string
	for _, a := range p.Actions {
		if a.Op != plan.Keep && a.Step.Kind.Facts().Layer == blueprint.LayerCloud {
			differ = append(differ, a.Step.ID)
		}
	}
	if len(differ) > named {
		differ = append(differ[:named], fmt.Sprintf("and %d more", len(differ)-named))
	}
	if len(differ) > 0 {
		s.notices([]string{fmt.Sprintf("the export has what exists, and that differs from the file in %s; to see how: bastide plan %s",
			strings.Join(differ, ", "), s.config.Path)})
	}
}
