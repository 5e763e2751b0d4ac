package scaleway_test

import (
	"testing"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
)

// status and plan read secrets too, and must change nothing.
func TestASecretThatExpiresOnceReadIsNotRead(t *testing.T) {
	t.Parallel()
	w := scenes["services"].fresh(t)
	secrets := secret.NewAPI(w.console())
	s := must(secrets.CreateSecret(&secret.CreateSecretRequest{Name: "once", Type: secret.SecretTypeOpaque,
		EphemeralPolicy: &secret.EphemeralPolicy{ExpiresOnceAccessed: new(true), Action: secret.EphemeralPolicyActionDelete}}))(t)
	must(secrets.CreateSecretVersion(&secret.CreateSecretVersionRequest{SecretID: s.ID, Data: []byte("value")}))(t)
	if _, err := w.cloud().Identity().SecretValue(t.Context(), "once"); err == nil {
		t.Error("it was read")
	}
	if _, err := secrets.AccessSecretVersion(&secret.AccessSecretVersionRequest{SecretID: s.ID, Revision: "latest_enabled"}); err != nil {
		t.Errorf("its value is gone: %v", err)
	}
}
