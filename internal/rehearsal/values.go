package rehearsal

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// storedSecret stands in for a secret that the user has put into Secret Manager before the first up.
type storedSecret struct {
	request secret.CreateSecretRequest
	whole   string
	keys    map[string]string
}

// typedKeys are the keys that Secret Manager requires in the JSON of a secret of each type.
var typedKeys = map[secret.SecretType][]string{
	secret.SecretTypeKeyValue:            {"key"},
	secret.SecretTypeBasicCredentials:    {"username", "password"},
	secret.SecretTypeDatabaseCredentials: {"engine", "username", "password", "host", "dbname", "port"},
	secret.SecretTypeSSHKey:              {"ssh_private_key"},
}

// makeValues gives each secret that the files refer to a throwaway value.
func (s *Stage) makeValues(all []*estate.Estate) error {
	inFile := map[string]vault.Secret{}
	s.secrets = map[string]*storedSecret{}
	for _, e := range all {
		s.addValues(e, inFile)
	}
	if len(inFile) == 0 {
		return nil
	}
	return s.bundle.Values().Create(inFile)
}

// addValues adds the values of one file to those for values.age, or to those for Secret Manager.
func (s *Stage) addValues(e *estate.Estate, inFile map[string]vault.Secret) {
	uses := rehearsedUses(e)
	for _, name := range uses.Names() {
		from := e.SecretValues()[name]
		place := path.Join("/", from.SecretManager)
		switch {
		case from.SecretManager == "":
			inFile[name] = vault.NewSecret(uses.StandIn(name))
			continue
		case path.Dir(place) == blueprint.PasswordsPath(e.Name):
			continue // up creates the passwords of databases itself
		case s.secrets[place] == nil:
			s.secrets[place] = &storedSecret{request: createRequest(e, place), keys: map[string]string{}}
		}
		stored := s.secrets[place]
		if from.Key == "" {
			stored.whole = uses.StandIn(name)
		} else {
			stored.keys[from.Key] = uses.StandIn(name)
		}
	}
}

// createRequest is the request for a secret with the type and the tags that up advises the user to give it.
func createRequest(e *estate.Estate, place string) secret.CreateSecretRequest {
	r := secret.CreateSecretRequest{Name: path.Base(place), Path: new(path.Dir(place))}
	name := strings.TrimPrefix(place, "/")
	if i := slices.IndexFunc(e.Services.Secrets, func(c estate.SecretContainer) bool { return c.Name == name }); i >= 0 {
		r.Type = secret.SecretType(e.Services.Secrets[i].Type)
		r.Tags = []string{blueprint.TagEstate + e.Name, blueprint.TagStep + blueprint.ID(blueprint.KindSecret, name)}
	}
	return r
}

// giveValues stores the throwaway values that belong into Secret Manager. It comes after GiveKeys, whose
// secrets the files may refer to as well.
func (p *Play) giveValues(ctx context.Context) error {
	if len(p.Stage.secrets) == 0 {
		return nil
	}
	client, err := p.client()
	if err != nil {
		return err
	}
	for place, s := range p.Stage.secrets {
		if err := s.store(ctx, secret.NewAPI(client)); err != nil {
			return fmt.Errorf("creating the secret %s in the simulated region: %w", place, err)
		}
	}
	return nil
}

// store creates the secret and its first version, unless the secret exists.
func (s *storedSecret) store(ctx context.Context, secrets *secret.API) error {
	with := scw.WithContext(ctx)
	there, err := secrets.ListSecrets(&secret.ListSecretsRequest{Name: &s.request.Name}, with)
	if err != nil || slices.ContainsFunc(there.Secrets, func(o *secret.Secret) bool {
		return o.Name == s.request.Name && o.Path == *s.request.Path
	}) {
		return err
	}
	for _, key := range typedKeys[s.request.Type] {
		s.keys[key] = cmp.Or(s.keys[key], "rehearsal")
	}
	data := []byte(s.whole)
	if s.request.Type == secret.SecretTypeCertificate {
		data = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: data})
	} else if len(s.keys) > 0 {
		if data, err = json.Marshal(s.keys); err != nil {
			return err
		}
	}
	made, err := secrets.CreateSecret(&s.request, with)
	if err == nil {
		_, err = secrets.CreateSecretVersion(&secret.CreateSecretVersionRequest{SecretID: made.ID, Data: data}, with)
	}
	return err
}
