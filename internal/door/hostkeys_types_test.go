package door

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
)

func ecdsaKey(t *testing.T) ssh.Signer {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return signer
}

func TestHostKeyOfAnotherTypeIsRefusedAsChanged(t *testing.T) {
	key := newKey(t)
	b := startBastion(t, key)
	admin := config(t, b, key)
	open(t, admin)
	person := config(t, b, key)
	person.Issued = &Issued{HostKey: string(ssh.MarshalAuthorizedKey(b.signer.PublicKey()))}

	other := ecdsaKey(t)
	b.set(func(b *bastion) { b.signer = other })

	for name, cfg := range map[string]Config{"known hosts": admin, "credentials": person} {
		_, err := Open(t.Context(), cfg)
		shown := ssh.FingerprintSHA256(other.PublicKey())
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), shown) {
			t.Errorf("%s: got %v, want a refusal that shows the new key", name, err)
		}
	}
}
