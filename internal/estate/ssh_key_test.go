package estate

import (
	"crypto/ed25519"
	"crypto/rand"
	"testing"

	"golang.org/x/crypto/ssh"
)

func TestFilesOfPublicKeys(t *testing.T) {
	signer, err := ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	certificate := &ssh.Certificate{Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"admin"}}
	if err := certificate.SignCert(rand.Reader, signer); err != nil {
		t.Fatal(err)
	}
	key := string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
	for text, want := range map[string]string{
		"\ufeff" + key:                                "",
		key + "# my laptop\n":                         "",
		key + "# other\n" + key:                       "holds more than one key",
		string(ssh.MarshalAuthorizedKey(certificate)): "is an SSH certificate",
	} {
		if _, what, _ := publicKey([]byte(text)); what != want {
			t.Errorf("%q: got %q, want %q", text, what, want)
		}
	}
	for entry, want := range map[string]bool{"ssh-keys/admin.pub": false, "ssh-rsa.pub": false, "ssh-rsa": true, "ssh-ed25519AAAAC3/x": true} {
		if partOfSSHKey.MatchString(entry) != want {
			t.Errorf("%s is a part of a key: want %t", entry, want)
		}
	}
}
