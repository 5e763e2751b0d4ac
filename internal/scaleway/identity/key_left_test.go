package identity

import (
	"testing"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
)

// The script of bastide iam has stored this description in Secret Manager.
func TestStoredDescriptionNamesTheApplication(t *testing.T) {
	stored := &secret.Secret{Name: "chosen-in-the-file", Description: new("API key of kept-storage")}

	if got := applicationOf(stored); got != "kept-storage" {
		t.Errorf("the secret belongs to %q, want kept-storage", got)
	}
}
