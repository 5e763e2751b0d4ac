package identity

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"bastide/internal/scaleway/api"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Principal is a user or an application of the organization. All its API keys have its rights, also later ones.
type Principal struct {
	ID, Name    string
	Application bool
	Owner       bool   // of the organization
	Caller      bool   // it bears this run's API key
	Grants      Grants // in the estate's project
}

// UsesObjects says that IAM gives the principal some right to object storage in the project.
func (p Principal) UsesObjects() bool {
	return p.Owner || slices.ContainsFunc(p.Grants, func(set string) bool {
		return strings.HasPrefix(set, "ObjectStorage") || strings.HasPrefix(set, "AllProducts")
	})
}

// directory is what IAM lists of an organization.
type directory struct {
	users        []*iam.User
	applications []*iam.Application
	groups       []*iam.Group
	policies     []*iam.Policy
}

// Principals lists all users and applications with their rights. That takes the permission set IAMReadOnly.
func (c *Client) Principals(ctx context.Context) ([]Principal, error) {
	key, err := c.iam.GetAPIKey(&iam.GetAPIKeyRequest{AccessKey: c.access}, scw.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	app := orZero(key.ApplicationID)
	user := orZero(key.UserID)
	organization, _, err := c.bearer(ctx, app, user)
	if err != nil {
		return nil, err
	}
	d, err := c.directory(ctx, organization)
	if err != nil {
		return nil, err
	}
	policies, err := api.Each(ctx, d.policies, c.withRules)
	if err != nil {
		return nil, err
	}
	return d.principals(policies, c.Project, Principal{ID: app + user, Application: app != ""}), nil
}

func (c *Client) directory(ctx context.Context, organization string) (d directory, err error) {
	err = api.All(ctx, func(ctx context.Context) (err error) {
		d.users, err = api.List(ctx, c.Caller, "users of IAM", func(p api.Page) (*iam.ListUsersResponse, error) {
			return c.iam.ListUsers(&iam.ListUsersRequest{OrganizationID: &organization, Page: p.Number, PageSize: p.Size},
				p.With)
		}, func(r *iam.ListUsersResponse) ([]*iam.User, uint64) { return r.Users, uint64(r.TotalCount) })
		return err
	}, func(ctx context.Context) (err error) {
		d.applications, err = api.List(ctx, c.Caller, "applications",
			func(p api.Page) (*iam.ListApplicationsResponse, error) {
				return c.iam.ListApplications(&iam.ListApplicationsRequest{OrganizationID: organization, Page: p.Number,
					PageSize: p.Size}, p.With)
			}, func(r *iam.ListApplicationsResponse) ([]*iam.Application, uint64) {
				return r.Applications, uint64(r.TotalCount)
			})
		return err
	}, func(ctx context.Context) (err error) {
		d.groups, d.policies, err = c.groupsAndPolicies(ctx, organization)
		return err
	})
	return d, err
}

// principals gives each user and application the rules of its own policies and of its groups'.
func (d directory) principals(policies []ruledPolicy, project string, caller Principal) []Principal {
	var all []Principal
	add := func(p Principal) {
		if p.ID != "" && !slices.ContainsFunc(all, func(other Principal) bool { return other.ID == p.ID }) {
			p.Name = cmp.Or(p.Name, p.ID)
			p.Caller = p.ID == caller.ID
			all = append(all, p)
		}
	}
	for _, u := range d.users {
		add(Principal{ID: u.ID, Name: cmp.Or(u.Email, u.Username), Owner: u.Type == iam.UserTypeOwner})
	}
	for _, a := range d.applications {
		add(Principal{ID: a.ID, Name: a.Name, Application: true})
	}
	add(caller)
	for _, policy := range d.policies { // a listing may lack a new one
		add(Principal{ID: orZero(policy.UserID)})
		add(Principal{ID: orZero(policy.ApplicationID), Application: true})
	}
	for i, p := range all {
		bearers := withGroups(d.groups, p.ID, p.Application)
		own := slices.DeleteFunc(slices.Clone(policies), func(policy ruledPolicy) bool {
			return !slices.Contains(bearers, bearerOf(policy.Policy))
		})
		all[i].Grants = rightsIn(project, own).Grants
	}
	return all
}
