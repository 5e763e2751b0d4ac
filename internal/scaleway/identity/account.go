package identity

import (
	"context"
	"slices"

	account "github.com/scaleway/scaleway-sdk-go/api/account/v3"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
)

// KeyProject is the ID of the API key's preferred project.
func (c *Client) KeyProject(ctx context.Context) (string, error) {
	key, err := c.iam.GetAPIKey(&iam.GetAPIKeyRequest{AccessKey: c.access}, scw.WithContext(ctx))
	if err != nil {
		return "", c.CannotTell("could not read the project of the API key", err)
	}
	return key.DefaultProjectID, nil
}

// DescribeProject returns the name of the estate's project, and whether that is the organization's default project.
func (c *Client) DescribeProject(ctx context.Context) (name string, isDefault bool, err error) {
	p, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: c.Project}, scw.WithContext(ctx))
	if err != nil {
		return "", false, c.CannotTell("could not read the project "+c.Project, err)
	}
	return p.Name, p.ID == p.OrganizationID, nil
}

// Projects lists all projects of the organization that owns one of them.
func (c *Client) Projects(ctx context.Context, one string) ([]*account.Project, error) {
	known, err := c.accounts.GetProject(&account.ProjectAPIGetProjectRequest{ProjectID: one}, scw.WithContext(ctx))
	if err != nil {
		return nil, c.CannotTell("could not read the project "+one, err)
	}
	return api.List(ctx, c.Caller, "projects", func(p api.Page) (*account.ListProjectsResponse, error) {
		return c.accounts.ListProjects(&account.ProjectAPIListProjectsRequest{OrganizationID: known.OrganizationID,
			Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *account.ListProjectsResponse) ([]*account.Project, uint64) { return r.Projects, r.TotalCount })
}

// SSHKeys lists the project's SSH keys that are enabled.
func (c *Client) SSHKeys(ctx context.Context) ([]*iam.SSHKey, error) {
	keys, err := c.resources.ListKeys(ctx)
	return slices.DeleteFunc(keys, func(k *iam.SSHKey) bool { return k.Disabled }), err
}
