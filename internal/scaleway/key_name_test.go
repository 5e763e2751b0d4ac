package scaleway_test

import (
	"testing"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// The filter of Secret Manager may also find the key of another estate.
func TestKeyIsFoundByItsWholeName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	secrets := secret.NewAPI(w.console())
	must(secrets.CreateSecret(&secret.CreateSecretRequest{Name: "prestaging-storage"}))(t)
	wantError(t, w.cloud().Identity().HasKey(t.Context(), estate.StorageName, "staging-storage"), outcome.Refused, "there is no secret staging-storage")
	must(secrets.CreateSecret(&secret.CreateSecretRequest{Name: "staging-storage"}))(t)
	w.did(w.cloud().Identity().HasKey(t.Context(), estate.StorageName, "staging-storage"))
}
