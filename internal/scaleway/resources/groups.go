package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListSecurityGroups lists the security groups, filtered by tags.
func (c *Client) ListSecurityGroups(ctx context.Context, tags []string) ([]*instance.SecurityGroup, error) {
	return api.List(ctx, c.Caller, "security groups", func(p api.Page) (*instance.ListSecurityGroupsResponse, error) {
		return c.instances.ListSecurityGroups(&instance.ListSecurityGroupsRequest{Zone: c.Zone, Project: &c.Project,
			Tags: tags, Page: p.Number,
			PerPage: p.Size}, p.With)
	}, func(r *instance.ListSecurityGroupsResponse) ([]*instance.SecurityGroup, uint64) {
		return r.SecurityGroups, uint64(r.TotalCount)
	})
}

// ListRules lists the rules of a security group.
func (c *Client) ListRules(ctx context.Context, group string) ([]*instance.SecurityGroupRule, error) {
	return api.List(ctx, c.Caller, "rules of security group "+group,
		func(p api.Page) (*instance.ListSecurityGroupRulesResponse, error) {
			return c.instances.ListSecurityGroupRules(&instance.ListSecurityGroupRulesRequest{Zone: c.Zone,
				SecurityGroupID: group, Page: p.Number,
				PerPage: p.Size}, p.With)
		}, func(r *instance.ListSecurityGroupRulesResponse) ([]*instance.SecurityGroupRule, uint64) {
			return r.Rules, uint64(r.TotalCount)
		})
}

// ListPlacementGroups lists the placement groups, filtered by tags.
func (c *Client) ListPlacementGroups(ctx context.Context, tags []string) ([]*instance.PlacementGroup, error) {
	return api.List(ctx, c.Caller, "placement groups", func(p api.Page) (*instance.ListPlacementGroupsResponse, error) {
		return c.instances.ListPlacementGroups(&instance.ListPlacementGroupsRequest{Zone: c.Zone, Project: &c.Project,
			Tags: tags, Page: p.Number,
			PerPage: p.Size}, p.With)
	}, func(r *instance.ListPlacementGroupsResponse) ([]*instance.PlacementGroup, uint64) {
		return r.PlacementGroups, uint64(r.TotalCount)
	})
}

// WaitGroup waits until a security group has taken effect.
func (c *Client) WaitGroup(ctx context.Context, name, id string, fresh bool) (*instance.SecurityGroup, error) {
	return api.Until(ctx, c.Caller, api.Wait{What: name, To: "take effect", Limit: ForGroup, Fresh: fresh},
		func(ctx context.Context) (*instance.SecurityGroup, error) {
			r, err := c.instances.GetSecurityGroup(&instance.GetSecurityGroupRequest{Zone: c.Zone, SecurityGroupID: id},
				scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return Given(r.SecurityGroup)
		},
		GroupVerdict)
}

// GroupVerdict judges the state of a security group.
func GroupVerdict(g *instance.SecurityGroup) api.Verdict {
	v := api.Verdict{Done: g.State == instance.SecurityGroupStateAvailable, Status: string(g.State)}
	if g.State == instance.SecurityGroupStateSyncingError {
		v.Failed = "Scaleway could not apply it"
	}
	return v
}
