package identity

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/validation"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
)

// StoredKey is an API key that the script of bastide iam has put into Secret Manager for a program in the cluster.
type StoredKey struct {
	Secret       string // the name of its secret
	DeleteKey    string // a command for a shell; empty if the secret does not say which key it has
	DeleteSecret string // a command for a shell, which deletes the versions of the secret
}

// KeysLeft lists the stored keys of the estate. They outlive it, because bastide never changes IAM.
func (c *Client) KeysLeft(ctx context.Context) ([]StoredKey, error) {
	all, err := c.resources.SecretsOf(ctx, &secret.ListSecretsRequest{Tags: []string{"bastide"}})
	if err != nil {
		return nil, err
	}
	programs := []string{estate.CloudControllerName, estate.StorageName, estate.BackupName, estate.SecretsKeyName,
		estate.MaintainName}
	var keys []StoredKey
	for _, s := range all {
		application := applicationOf(s)
		program, ours := strings.CutPrefix(application, c.estate.Name+"-")
		if !ours || !slices.Contains(programs, program) {
			continue
		}
		versions, err := c.resources.ListSecretVersions(ctx, s.ID)
		if err != nil {
			return nil, err
		}
		if versions = slices.DeleteFunc(versions, isDeleted); len(versions) > 0 {
			keys = append(keys,
				StoredKey{Secret: s.Name, DeleteKey: deleteKeysOf(versions), DeleteSecret: c.deleteVersions(s.ID, versions)})
		}
	}
	slices.SortFunc(keys, func(a, b StoredKey) int { return strings.Compare(a.Secret, b.Secret) })
	return keys, nil
}

func isDeleted(v *secret.SecretVersion) bool {
	return v.Status == secret.SecretVersionStatusDeleted || v.Status == secret.SecretVersionStatusScheduledForDeletion
}

// deleteVersions returns the commands that empty a secret. The secret itself stays, because a deleted one might keep
// its name for seven days, and scw cannot recover it. The script of bastide iam would fail for that long.
func (c *Client) deleteVersions(id string, versions []*secret.SecretVersion) string {
	var commands []string
	for _, v := range versions {
		commands = append(commands, shell.Command("scw", "secret", "version", "delete", id,
			"revision="+strconv.Itoa(int(v.Revision)), "region="+string(c.Region)))
	}
	return strings.Join(commands, "; ")
}

// applicationOf says whose key a secret has. The description comes first, because the file can choose any name.
func applicationOf(s *secret.Secret) string {
	if name, described := strings.CutPrefix(orZero(s.Description), keyDescription); described {
		return name
	}
	return s.Name
}

// deleteKeysOf names each key that a secret has had, because its application may also serve an estate of the same name
// in another region. The description of a version is its access key. An earlier key may be gone, so its failure counts
// for nothing.
func deleteKeysOf(versions []*secret.SecretVersion) string {
	slices.SortFunc(versions, func(a, b *secret.SecretVersion) int { return cmp.Compare(a.Revision, b.Revision) })
	var commands []string
	for _, v := range versions {
		if access := orZero(v.Description); validation.IsAccessKey(access) {
			commands = append(commands, shell.Command("scw", "iam", "api-key", "delete", access))
		}
	}
	return strings.Join(slices.Compact(commands), " || true; ")
}

// keyDescription begins the description of a secret that the script of bastide iam has created. It is a stored format.
const keyDescription = "API key of "
