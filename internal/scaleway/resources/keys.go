package resources

import (
	"context"
	"strings"

	"bastide/internal/scaleway/api"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
)

// ListKeys lists the project's SSH keys.
func (c *Client) ListKeys(ctx context.Context) ([]*iam.SSHKey, error) {
	return api.List(ctx, c.Caller, "SSH keys of the project", func(p api.Page) (*iam.ListSSHKeysResponse, error) {
		return c.iam.ListSSHKeys(&iam.ListSSHKeysRequest{ProjectID: &c.Project, Page: p.Number, PageSize: p.Size,
			OrderBy: iam.ListSSHKeysRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *iam.ListSSHKeysResponse) ([]*iam.SSHKey, uint64) { return r.SSHKeys, uint64(r.TotalCount) })
}

// SameKey compares type and key; Scaleway strips the comment.
func SameKey(a, b string) bool { return BareKey(a) == BareKey(b) }

// BareKey is a public SSH key without its comment.
func BareKey(key string) string {
	f := strings.Fields(key)
	return strings.Join(f[:min(len(f), 2)], " ")
}
