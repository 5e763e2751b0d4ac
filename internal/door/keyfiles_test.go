package door

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

func sshFolder(t *testing.T) (home, dir string) {
	t.Helper()
	home = t.TempDir()
	dir = filepath.Join(home, ".ssh")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return home, dir
}

// writeHardwareKey writes the two files of ssh-keygen -t ed25519-sk.
func writeHardwareKey(t *testing.T, file string) {
	t.Helper()
	const kind = "sk-ssh-ed25519@openssh.com"
	blob := ssh.Marshal(struct{ Kind, Key, Application string }{kind, strings.Repeat("k", 32), "ssh:"})
	public, err := ssh.ParsePublicKey(blob)
	if err != nil {
		t.Fatal(err)
	}
	private := append([]byte("openssh-key-v1\x00"), ssh.Marshal(struct {
		Cipher, KDF, Options string
		Keys                 uint32
		Public, Private      []byte
	}{"none", "none", "", 1, blob, append(make([]byte, 8), blob...)})...)
	for name, text := range map[string][]byte{file + ".pub": ssh.MarshalAuthorizedKey(public),
		file: pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: private})} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheFilesThatSSHTriesOpenTheDoor(t *testing.T) {
	home, dir := sshFolder(t)
	writeKey(t, dir, "id_ecdsa", "", ed(t))
	file, public := writeKey(t, dir, "id_ed25519", "", ed(t))
	if err := os.Rename(file+".pub", filepath.Join(dir, "id_rsa")); err != nil { // no private key
		t.Fatal(err)
	}
	for name, entry := range map[string]ssh.PublicKey{"in the file": public, "only in the project": newKey(t).PublicKey()} {
		src := KeySource{Getenv: env(nil), Home: home, Allowed: []string{string(ssh.MarshalAuthorizedKey(entry))}}
		if err := openWith(t, src, public); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAKeyThatCannotBeUsedDoesNotEndTheSearch(t *testing.T) {
	home, dir := sshFolder(t)
	writeHardwareKey(t, filepath.Join(dir, "token"))
	src := KeySource{Getenv: env(nil), Home: home, Allowed: []string{"~/.ssh/token.pub"}}
	if _, err := FindKeys(src); err == nil || !strings.Contains(err.Error(), "token is a hardware key") ||
		!strings.Contains(err.Error(), "ssh-add") || strings.Contains(err.Error(), "remove") {
		t.Errorf("got %v, want advice that keeps the file", err)
	}
	held := ed(t)
	_, public := writeKey(t, dir, "locked", "open sesame", held)
	src.Allowed = append(src.Allowed, "~/.ssh/locked.pub")
	src.Getenv = env(map[string]string{"SSH_AUTH_SOCK": startAgent(t, held)})
	if err := openWith(t, src, public); err != nil {
		t.Error(err)
	}
}
