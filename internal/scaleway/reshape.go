package scaleway

import (
	"context"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// reshape gives a server another type or placement group. Scaleway changes neither while it runs, and no
// type while it is in a group. So a server that ran stops, leaves its group, gets the type, joins the
// group and starts. After a kill the plan shows what is missing, and the server's power.
func (c *Cloud) reshape(ctx context.Context, j job, s *instance.Server, want blueprint.Server) error {
	group := ""
	if want.PlacementGroup != "" {
		var err error
		if group, err = j.id(want.PlacementGroup); err != nil {
			return err
		}
	}
	has := ""
	if s.PlacementGroup != nil {
		has = s.PlacementGroup.ID
	}
	if s.CommercialType == want.Type && has == group {
		return nil
	}
	runs := s.State == running || s.State == instance.ServerStateStarting
	if _, err := c.power(ctx, want.Name, s.ID, stopped); err != nil {
		return err
	}
	set := func(r *instance.UpdateServerRequest) error {
		r.Zone, r.ServerID = c.Zone, s.ID
		return c.Steady(ctx, resources.ForGroup,
			func(ctx context.Context) error { return errOf(c.instances.UpdateServer(r, scw.WithContext(ctx))) })
	}
	if s.CommercialType != want.Type {
		if has != "" {
			if err := set(&instance.UpdateServerRequest{PlacementGroup: &instance.NullableStringValue{Null: true}}); err != nil {
				return err
			}
			has = ""
		}
		if err := set(&instance.UpdateServerRequest{CommercialType: &want.Type}); err != nil {
			return err
		}
	}
	if has != group {
		if err := set(&instance.UpdateServerRequest{PlacementGroup: &instance.NullableStringValue{Value: group, Null: group == ""}}); err != nil {
			return err
		}
	}
	if !runs {
		return nil
	}
	_, err := c.power(ctx, want.Name, s.ID, running)
	return err
}
