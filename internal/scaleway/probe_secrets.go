package scaleway

import (
	"context"
	"path"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// SecretsToTry finds two secrets on which probe tries the key of a program. The key should read the first, one
// of the file that has a value; it is empty if there is none yet. It should not read the second, which has the key
// itself.
func (c *Cloud) SecretsToTry(ctx context.Context, program string) (permitted, other string, err error) {
	own, err := c.Identity().KeySecret(ctx, program, c.estate.KeySecrets()[program])
	if err != nil {
		return "", "", err
	}
	all, err := c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{})
	if err != nil {
		return "", "", err
	}
	for _, s := range all {
		if s.VersionCount == 0 || s.EphemeralPolicy != nil { // a reading can use up the value of an ephemeral secret
			continue
		}
		if kind, _ := c.placeOf(s); kind == blueprint.KindPostgresSecret && c.estate.Services.Postgres != nil {
			return s.ID, own.ID, nil // bastide wrote that value, so it is better than one of the user's
		}
		listed := func(want estate.SecretContainer) bool { return "/"+want.Name == path.Join("/", s.Path, s.Name) }
		if program == estate.SecretsKeyName && slices.ContainsFunc(c.estate.Services.Secrets, listed) {
			permitted = s.ID
		}
	}
	return permitted, own.ID, nil
}

// TryValue reads the value of a secret, and throws it away.
func (c *Cloud) TryValue(ctx context.Context, id string) error {
	request := &secret.AccessSecretVersionRequest{Region: c.Region, SecretID: id, Revision: "latest_enabled"}
	return errOf(c.secrets.AccessSecretVersion(request, scw.WithContext(ctx)))
}
