package identity

import (
	"context"
	"slices"

	"bastide/internal/scaleway/api"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// AccessKey is the public half of the user's API key.
func (c *Client) AccessKey() string { return c.access }

// Rights reads the policies of a key's bearer and of its groups. That takes the permission set IAMReadOnly.
func (c *Client) Rights(ctx context.Context, accessKey string) (Rights, error) {
	key, err := c.iam.GetAPIKey(&iam.GetAPIKeyRequest{AccessKey: accessKey}, scw.WithContext(ctx))
	if err != nil {
		return Rights{}, err
	}
	app := orZero(key.ApplicationID)
	user := orZero(key.UserID)
	organization, owner, err := c.bearer(ctx, app, user)
	if err != nil {
		return Rights{}, err
	}
	if owner {
		return Rights{Grants: Grants{AllProducts}}, nil
	}
	policies, err := c.policiesOf(ctx, organization, app, user)
	if err != nil {
		return Rights{}, err
	}
	ruled, err := api.Each(ctx, policies, c.withRules)
	return rightsIn(c.Project, ruled), err
}

func (c *Client) withRules(ctx context.Context, policy *iam.Policy) (ruledPolicy, error) {
	rules, err := api.List(ctx, c.Caller, "rules of the policy "+policy.Name,
		func(p api.Page) (*iam.ListRulesResponse, error) {
			return c.iam.ListRules(&iam.ListRulesRequest{PolicyID: policy.ID, Page: p.Number, PageSize: p.Size}, p.With)
		}, func(r *iam.ListRulesResponse) ([]*iam.Rule, uint64) { return r.Rules, uint64(r.TotalCount) })
	return ruledPolicy{policy, rules}, err
}

// bearer reads an application or a user. The owner of an organization needs no policy.
func (c *Client) bearer(ctx context.Context, app, user string) (organization string, owner bool, err error) {
	if app != "" {
		a, err := c.iam.GetApplication(&iam.GetApplicationRequest{ApplicationID: app}, scw.WithContext(ctx))
		return orZero(a).OrganizationID, false, err
	}
	u, err := c.iam.GetUser(&iam.GetUserRequest{UserID: user}, scw.WithContext(ctx))
	return orZero(u).OrganizationID, orZero(u).Type == iam.UserTypeOwner, err
}

// policiesOf filters whole listings, because a filter of Scaleway may miss the groups of all users or applications.
func (c *Client) policiesOf(ctx context.Context, organization, app, user string) ([]*iam.Policy, error) {
	groups, policies, err := c.groupsAndPolicies(ctx, organization)
	bearers := withGroups(groups, app+user, app != "")
	return slices.DeleteFunc(policies, func(p *iam.Policy) bool { return !slices.Contains(bearers, bearerOf(p)) }), err
}

func (c *Client) groupsAndPolicies(
	ctx context.Context, organization string,
) (groups []*iam.Group, policies []*iam.Policy, err error) {
	err = api.All(ctx, func(ctx context.Context) (err error) {
		groups, err = api.List(ctx, c.Caller, "groups of IAM", func(p api.Page) (*iam.ListGroupsResponse, error) {
			return c.iam.ListGroups(&iam.ListGroupsRequest{OrganizationID: organization, Page: p.Number, PageSize: p.Size},
				p.With)
		}, func(r *iam.ListGroupsResponse) ([]*iam.Group, uint64) { return r.Groups, uint64(r.TotalCount) })
		return err
	}, func(ctx context.Context) (err error) {
		policies, err = api.List(ctx, c.Caller, "policies of IAM", func(p api.Page) (*iam.ListPoliciesResponse, error) {
			return c.iam.ListPolicies(&iam.ListPoliciesRequest{OrganizationID: organization, Page: p.Number, PageSize: p.Size},
				p.With)
		}, func(r *iam.ListPoliciesResponse) ([]*iam.Policy, uint64) { return r.Policies, uint64(r.TotalCount) })
		return err
	})
	return groups, policies, err
}

// withGroups is the ID of a user or an application, and those of its groups.
func withGroups(groups []*iam.Group, id string, application bool) []string {
	bearers := []string{id}
	for _, g := range groups {
		if (application && g.AllApplications) || (!application && g.AllUsers) ||
			slices.Contains(slices.Concat(g.ApplicationIDs, g.UserIDs), id) {
			bearers = append(bearers, g.ID)
		}
	}
	return bearers
}

func bearerOf(p *iam.Policy) string {
	return orZero(p.ApplicationID) + orZero(p.UserID) + orZero(p.GroupID)
}
