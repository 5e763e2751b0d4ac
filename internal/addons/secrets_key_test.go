package addons

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/vault"
)

func TestSecretsKeyIsOneSecretInItsNamespace(t *testing.T) {
	e := &estate.Estate{Dir: t.TempDir(), Scaleway: estate.Scaleway{Zones: []string{"fr-par-1"}}}
	if err := os.WriteFile(filepath.Join(e.Dir, "a.yaml"), []byte("{apiVersion: v1, kind: Namespace, metadata: {name: apps}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	e.Addons.Manifests = []estate.Manifests{{Name: "own", Files: []string{"a.yaml"}}}
	key := profile.Key{Access: vault.NewSecret("SCWACCESS"), Secret: vault.NewSecret("the-secret")}
	facts := profile.Facts{Keys: map[string]profile.Key{estate.SecretsKeyName: key}}
	for namespace, want := range map[string]string{
		"apps": "Secret apps/repository", "kube-system": "Secret kube-system/repository", "argocd": "Namespace argocd, Secret argocd/repository",
	} {
		e.Addons.SecretsKey = &estate.SecretsKey{Namespace: namespace, Name: "repository"}
		all, err := read(e, facts)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, o := range all[0].objects {
			names = append(names, object.RefOf(o).String())
		}
		secret := all[0].objects[len(names)-1]
		if got := strings.Join(names, ", "); got != want || object.RefOf(secret) != object.RefOf(profile.KeyObject(e, estate.SecretsKeyName)) {
			t.Errorf("got %s, want %s", got, want)
		}
		if got := profile.KeyOf(secret); got.Access.Reveal() != "SCWACCESS" || got.Secret.Reveal() != "the-secret" {
			t.Errorf("%s: a run that may not read the key would find another one", namespace)
		}
	}
}
