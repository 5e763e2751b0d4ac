package identity

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway/api"
	"bastide/internal/vault"
)

// HasKey refuses an estate whose API key for a program in the cluster is not in Secret Manager.
// It does not read the key, so a key for plans may ask.
func (c *Client) HasKey(ctx context.Context, program, name string) error {
	_, err := c.KeySecret(ctx, program, name)
	return err
}

// Key is an API key, or another credential of a program in the cluster.
type Key struct {
	Access, Secret vault.Secret
	KeyLife
}

// KeyLife says when an API key was created, and when it expires. Each is zero if the key does not say so.
type KeyLife struct{ Created, Expires time.Time }

// Key reads the API key of a program in the cluster, in the form that scw prints. That of Argo CD
// opens a git repository: it is an SSH key, or a user and a password.
func (c *Client) Key(ctx context.Context, program, name string) (Key, error) {
	s, err := c.KeySecret(ctx, program, name)
	if err != nil {
		return Key{}, err
	}
	r, err := c.secrets.AccessSecretVersion(&secret.AccessSecretVersionRequest{Region: c.Region, SecretID: s.ID, Revision: "latest_enabled"},
		scw.WithContext(ctx))
	switch {
	case api.NotFound(err):
		return Key{}, c.noKey(program, name, s.ID, "the secret "+name+" in Secret Manager has no enabled version")
	case err != nil:
		return Key{}, fmt.Errorf("reading the secret %s: %w", name, err)
	}
	k := c.keyIn(program, r.Data)
	if k.Secret.Empty() {
		return Key{}, c.noKey(program, name, s.ID, "the secret "+name+" in Secret Manager does not have "+c.form(program))
	}
	return k, nil
}

// OwnKey reads when the user's own API key expires. It is zero if it never does, or if the key may
// not read that.
func (c *Client) OwnKey(ctx context.Context) (access string, life KeyLife, err error) {
	life, err = c.KeyExpiry(ctx, c.access)
	return c.access, life, err
}

// KeyExpiry is the same for any API key.
func (c *Client) KeyExpiry(ctx context.Context, access string) (KeyLife, error) {
	k, err := c.iam.GetAPIKey(&iam.GetAPIKeyRequest{AccessKey: access}, scw.WithContext(ctx))
	switch {
	case api.Forbidden(err), api.NotFound(err):
		return KeyLife{}, nil
	case err != nil:
		return KeyLife{}, err
	}
	return KeyLife{orZero(k.CreatedAt), orZero(k.ExpiresAt)}, nil
}

// keyIn finds a key in what a secret has. It is empty if there is none of the right form.
func (c *Client) keyIn(program string, text []byte) Key {
	if program == estate.ArgoCDName && c.estate.GitOps.SSH() {
		if bytes.HasPrefix(text, []byte("-----BEGIN ")) {
			return Key{Secret: vault.NewSecret(string(text))}
		}
		return Key{}
	}
	var said struct {
		Access   string    `json:"access_key"`
		Secret   string    `json:"secret_key"`
		Created  time.Time `json:"created_at"`
		Expires  time.Time `json:"expires_at"`
		User     string    `json:"username"`
		Password string    `json:"password"`
	}
	err := json.Unmarshal(text, &said)
	if program == estate.ArgoCDName {
		said.Access, said.Secret = said.User, said.Password
	}
	if err != nil || said.Access == "" {
		return Key{}
	}
	return Key{vault.NewSecret(said.Access), vault.NewSecret(said.Secret), KeyLife{said.Created, said.Expires}}
}

// form is what the secret of a program has to have.
func (c *Client) form(program string) string {
	switch {
	case program != estate.ArgoCDName:
		return "an API key as `scw iam api-key create -o json` prints it"
	case c.estate.GitOps.SSH():
		return "a private SSH key"
	}
	return `a user and a password as {"username": "...", "password": "..."}`
}

// KeySecret finds the one secret that holds the API key of an add-on.
func (c *Client) KeySecret(ctx context.Context, program, name string) (*secret.Secret, error) {
	all, err := c.resources.SecretsOf(ctx, &secret.ListSecretsRequest{Name: &name})
	// the filter may also find longer names
	all = slices.DeleteFunc(all, func(s *secret.Secret) bool { return s.Name != name })
	switch {
	case err != nil:
		return nil, err
	case len(all) == 0:
		return nil, c.noKey(program, name, "", "there is no secret "+name+" in Secret Manager")
	case len(all) > 1:
		return nil, outcome.Refuse("cannot tell which API key is for the add-on "+program,
			fmt.Sprintf("%d secrets in Secret Manager have the name %s", len(all), name), "rename the others")
	}
	return all[0], nil
}

func (c *Client) noKey(program, name, id, why string) error {
	if program != estate.ArgoCDName {
		return outcome.Refuse("the add-on "+program+" has no API key", why,
			advice.Sayf("run the commands that `%s` prints", advice.Bastide("iam", advice.Env, program))).
			Because(NoKeyError{program})
	}
	const what = "Argo CD cannot open its repository"
	region := "region=" + string(c.Region)
	if id != "" {
		return outcome.Refuse(what, why, advice.Sayf("write %s to FILE, then run `%s`", c.form(program),
			advice.Command{"scw", "secret", "version", "create", id, region, "data=@FILE"}))
	}
	// A Command cannot hold the output of another as an argument, so the outer command is text.
	create := []string{
		"scw", "secret", "secret", "create", "name=" + name, "project-id=" + c.estate.Scaleway.Project, region,
	}
	return outcome.Refuse(what, why,
		fmt.Sprintf("write %s to FILE, then run `scw secret version create $(%s -o template='{{ .ID }}') %s data=@FILE`",
			c.form(program), shell.Command(create...), shell.Word(region)))
}

// NoKeyError is the cause of an error about a program whose API key is not in Secret Manager.
type NoKeyError struct{ Program string }

func (e NoKeyError) Error() string { return e.Program + " has no API key" }
