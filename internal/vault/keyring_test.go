package vault

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"filippo.io/age/plugin"
)

func TestAKeyringHasOnlyTheKeysForBackups(t *testing.T) {
	b, err := StandIn("v1.13.5", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(b.Keyring())
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range b.Secrets() {
		if has := strings.Contains(string(text), secret.Reveal()); has != (secret.Reveal() == b.DataKeys().Secretbox) {
			t.Errorf("a secret of %d bytes is in the keyring: %t", len(secret.Reveal()), has)
		}
	}
	onlyHardware := []string{plugin.EncodeRecipient("absent", []byte("key"))}
	sealed, err := File{Recipients: b.Keyring().WithoutPlugins(onlyHardware)}.SealJournalForTeam([]byte("journal"))
	if err != nil {
		t.Fatal(err)
	}
	if plain, err := b.Decrypt(sealed); string(plain) != "journal" {
		t.Errorf("an admin with a hardware key reads %q: %v", plain, err)
	}
}
