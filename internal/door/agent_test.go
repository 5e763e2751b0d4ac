package door

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"bastide/internal/outcome"
)

// token is an SSH agent with one hardware key. It signs as OpenSSH's PROTOCOL.u2f says.
type token struct {
	agent.Agent
	private ed25519.PrivateKey
	plugged bool
}

const tokenKind = "sk-ssh-ed25519@openssh.com"

func (k token) List() ([]*agent.Key, error) {
	blob := ssh.Marshal(struct{ Kind, Key, Application string }{tokenKind, string(k.private[32:]), "ssh:"})
	return []*agent.Key{{Format: tokenKind, Blob: blob}}, nil
}

func (k token) Sign(_ ssh.PublicKey, data []byte) (*ssh.Signature, error) {
	if !k.plugged {
		return nil, errors.New("device not found")
	}
	application := sha256.Sum256([]byte("ssh:"))
	message := sha256.Sum256(data)
	touched := []byte{1, 0, 0, 0, 7}
	signed := append(append(application[:], touched...), message[:]...)
	return &ssh.Signature{Format: tokenKind, Blob: ed25519.Sign(k.private, signed), Rest: touched}, nil
}

func (k token) serve(t *testing.T) (socket string, public ssh.PublicKey) {
	t.Helper()
	dir, err := os.MkdirTemp("", "agent") // t.TempDir may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() { _ = agent.ServeAgent(k, c) }()
		}
	}()
	listed, _ := k.List()
	if public, err = ssh.ParsePublicKey(listed[0].Blob); err != nil {
		t.Fatal(err)
	}
	return l.Addr().String(), public
}

func TestHardwareKeyInTheAgent(t *testing.T) {
	for _, c := range []struct {
		name           string
		plugged, other bool
		want           string
	}{
		{"plugged in", true, false, ""},
		{"not plugged in, beside a file that works", false, true, ""},
		{"not plugged in, and alone", false, false, "the SSH agent did not sign"},
	} {
		t.Run(c.name, func(t *testing.T) {
			home, dir := sshFolder(t)
			socket, hardware := token{private: ed(t), plugged: c.plugged}.serve(t)
			src := KeySource{
				Getenv: env(map[string]string{"SSH_AUTH_SOCK": socket}), Home: home, Allowed: []string{string(ssh.MarshalAuthorizedKey(hardware))},
			}
			b := startBastion(t)
			b.allowed[string(hardware.Marshal())] = true
			if c.other {
				_, public := writeKey(t, dir, "id_ed25519", "", ed(t))
				b.allowed[string(public.Marshal())] = true
			}
			keys, err := FindKeys(src)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = keys.Close() }()
			cfg := config(t, b)
			cfg.Signers = keys.Signers
			d, err := Open(t.Context(), cfg)
			if err == nil {
				err = d.Close()
			}
			if (err == nil) != (c.want == "") || (err != nil && (outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want))) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

// PowerShell writes UTF-16, and Notepad a byte order mark.
func TestKeyFilesAsWindowsSavesThem(t *testing.T) {
	home, dir := sshFolder(t)
	file, public := writeKey(t, dir, "mine", "", ed(t))
	for _, name := range []string{file, file + ".pub"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var wide []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n"))) {
			wide = append(wide, byte(unit), byte(unit>>8))
		}
		if err := os.WriteFile(name, wide, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := openWith(t, KeySource{Getenv: env(nil), Home: home, Allowed: []string{file + ".pub"}}, public); err != nil {
		t.Error(err)
	}
}
