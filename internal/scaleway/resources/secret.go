package resources

import (
	"context"
	"strconv"

	"bastide/internal/scaleway/api"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
)

// SecretsOf lists secrets of the project, without what is in them: that is another
// call, which nothing here makes.
func (c *Client) SecretsOf(ctx context.Context, req *secret.ListSecretsRequest) ([]*secret.Secret, error) {
	return api.List(ctx, c.Caller, "secrets", func(p api.Page) (*secret.ListSecretsResponse, error) {
		page := *req
		page.Region = c.Region
		page.ProjectID = &c.Project
		page.Page = p.Number
		page.PageSize = p.Size
		page.OrderBy = secret.ListSecretsRequestOrderByCreatedAtAsc
		return c.secrets.ListSecrets(&page, p.With)
	}, func(r *secret.ListSecretsResponse) ([]*secret.Secret, uint64) { return r.Secrets, r.TotalCount })
}

// ListSecretVersions lists the versions of a secret, without their data.
func (c *Client) ListSecretVersions(ctx context.Context, id string) ([]*secret.SecretVersion, error) {
	number := func(v *secret.SecretVersion) string { return strconv.Itoa(int(v.Revision)) }
	return api.ListBy(ctx, c.Caller, "versions of the secret "+id, number,
		func(p api.Page) (*secret.ListSecretVersionsResponse, error) {
			return c.secrets.ListSecretVersions(&secret.ListSecretVersionsRequest{Region: c.Region, SecretID: id, Page: p.Number,
				PageSize: p.Size}, p.With)
		}, func(r *secret.ListSecretVersionsResponse) ([]*secret.SecretVersion, uint64) {
			return r.Versions, r.TotalCount
		})
}
