package identity

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/vault"
)

// SecretValue is what a secret of the user has in Secret Manager.
type SecretValue struct {
	Data    vault.Secret
	Missing string // why there is no data; empty if there is
	Store   string // the command that stores the content of FILE in it
}

// ErrSecretDenied says that a secret exists, and that the API key may not read it.
var ErrSecretDenied = errors.New("your API key may not read it")

// ErrSecretOnce says that reading a secret would use it up.
var ErrSecretOnce = errors.New("its versions expire when they are read, and every plan reads it")

// SecretValue reads the newest enabled version of a secret, by its path and name.
func (c *Client) SecretValue(ctx context.Context, place string) (SecretValue, error) {
	folder := path.Dir(path.Join("/", place))
	name := path.Base(place)
	all, err := c.resources.SecretsOf(ctx, &secret.ListSecretsRequest{Name: &name})
	if err != nil {
		return SecretValue{}, denied(err)
	}
	store := func(quotedID string) string {
		return fmt.Sprintf("scw secret version create %s region=%s data=@FILE", quotedID, shell.Word(c.Region))
	}
	i := slices.IndexFunc(all, func(s *secret.Secret) bool { return s.Name == name && path.Join("/", s.Path) == folder })
	if i < 0 {
		return SecretValue{Missing: "it does not exist", Store: store("$(" + c.createSecret(folder, name) + ")")}, nil
	}
	if p := all[i].EphemeralPolicy; p != nil && p.ExpiresOnceAccessed != nil && *p.ExpiresOnceAccessed {
		return SecretValue{}, ErrSecretOnce
	}
	out := SecretValue{Store: store(shell.Word(all[i].ID))}
	r, err := c.secrets.AccessSecretVersion(&secret.AccessSecretVersionRequest{Region: c.Region, SecretID: all[i].ID,
		Revision: "latest_enabled"},
		scw.WithContext(ctx))
	switch {
	case api.NotFound(err), api.Forbidden(err) && all[i].VersionCount == 0:
		out.Missing = "it has no enabled version"
	case err != nil:
		return out, denied(err)
	default:
		out.Data = vault.NewSecret(string(r.Data))
	}
	return out, nil
}

func denied(err error) error {
	if api.Forbidden(err) {
		return ErrSecretDenied
	}
	return err
}

// createSecret is the command that creates a secret and prints its ID. One of services.secrets gets the
// estate's tags, or up would find it in its way.
func (c *Client) createSecret(folder, name string) string {
	words := []string{"name=" + name, "path=" + folder, "project-id=" + c.Project, "region=" + string(c.Region)}
	place := strings.TrimPrefix(path.Join(folder, name), "/")
	i := slices.IndexFunc(c.estate.Services.Secrets, func(s estate.SecretContainer) bool { return s.Name == place })
	if i >= 0 {
		words = append(words, "type="+c.estate.Services.Secrets[i].Type, "tags.0="+blueprint.TagEstate+c.estate.Name,
			"tags.1="+blueprint.TagStep+blueprint.ID(blueprint.KindSecret, place))
	}
	return "scw secret secret create " + shell.Command(words...) + " -o template='{{ .ID }}'"
}
