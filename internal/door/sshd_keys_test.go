//go:build soak

package door

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
)

// manyKeys is more than the six tries of MaxAuthTries.
const manyKeys = 9

// realAgent starts OpenSSH's agent with these key files, and returns an environment that names it.
func realAgent(t *testing.T, files ...string) func(string) string {
	t.Helper()
	socket := filepath.Join(shortDir(t), "agent")
	cmd := exec.Command("ssh-agent", "-D", "-s", "-a", socket)
	log := startLogged(t, cmd)
	t.Cleanup(func() { end(cmd) })
	log.await("Agent pid", 1)

	add := exec.Command("ssh-add", files...)
	add.Env = []string{"SSH_AUTH_SOCK=" + socket}
	if out, err := add.CombinedOutput(); err != nil {
		t.Fatalf("ssh-add: %v: %s", err, out)
	}
	return env(map[string]string{"SSH_AUTH_SOCK": socket})
}

// login opens and closes a door with the keys of src, while the server admits one key.
func (s *sshd) login(t *testing.T, src KeySource, admitted ssh.PublicKey) error {
	t.Helper()
	keys, err := FindKeys(src)
	must(t, err)
	defer func() { _ = keys.Close() }()

	cfg := s.config()
	cfg.Signers = keys.Signers
	s.admit(admitted)
	return openAndClose(t, cfg)
}

func inline(key ssh.PublicKey) string { return string(ssh.MarshalAuthorizedKey(key)) }

func sshdAcceptsKeyTypes(t *testing.T) {
	s := startSSHD(t)
	for _, kind := range []string{"ed25519", "rsa", "rsa -m PEM", "ecdsa -b 256", "ecdsa -b 384", "ecdsa -b 521"} {
		file := filepath.Join(t.TempDir(), "id")
		public := keygen(t, file, strings.Fields("-t "+kind)...)
		src := KeySource{Getenv: env(nil), Allowed: []string{file + ".pub"}}
		if err := s.login(t, src, public); err != nil {
			t.Errorf("%s in a file: %v", kind, err)
		}

		held := KeySource{Getenv: realAgent(t, file), Allowed: []string{inline(public)}}
		if err := s.login(t, held, public); err != nil {
			t.Errorf("%s in the agent: %v", kind, err)
		}

		lock := exec.Command("ssh-keygen", "-p", "-N", "open sesame", "-f", file)
		must(t, lock.Run())
		src.Passphrase = func(string) ([]byte, error) { return []byte("open sesame"), nil }
		if err := s.login(t, src, public); err != nil {
			t.Errorf("%s with a passphrase: %v", kind, err)
		}
	}
}

// keyFolder fills ~/.ssh with keys, some of them under the names that ssh tries. It returns the last public key.
func keyFolder(t *testing.T) (home string, files []string, last ssh.PublicKey) {
	t.Helper()
	home = t.TempDir()
	must(t, os.Mkdir(filepath.Join(home, ".ssh"), 0o700))

	for i := range manyKeys {
		name := fmt.Sprint("key", i)
		kind := "ed25519"
		if usual := []string{"rsa", "ecdsa", "ed25519"}; i < len(usual) {
			name, kind = "id_"+usual[i], usual[i]
		}
		files = append(files, filepath.Join(home, ".ssh", name))
		last = keygen(t, files[i], "-t", kind)
	}
	return home, files, last
}

func sshdAcceptsTheLastOfManyKeys(t *testing.T) {
	s := startSSHD(t)
	home, files, last := keyFolder(t)
	lastFile := []string{files[manyKeys-1] + ".pub"}

	for name, src := range map[string]KeySource{
		"in the agent":           {Getenv: realAgent(t, files...), Allowed: []string{inline(last)}},
		"in the folder":          {Getenv: env(nil), Home: home, Allowed: lastFile},
		"beside a crowded agent": {Getenv: realAgent(t, files[:manyKeys-1]...), Home: home, Allowed: lastFile},
	} {
		if err := s.login(t, src, last); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}

	// The door offers only its first keys. If the estate does not single out the right one, the user has to.
	unnamed := KeySource{Getenv: realAgent(t, files...)}
	wantRefusal(t, s.login(t, unnamed, last), "set "+IdentityVariable)
	must(t, s.login(t, KeySource{Getenv: env(map[string]string{IdentityVariable: files[manyKeys-1]})}, last))
}

// sshdRefusesUnknownKeys also tries a server that hangs up before the door has offered all keys.
func sshdRefusesUnknownKeys(t *testing.T) {
	home, files, last := keyFolder(t)
	src := KeySource{Getenv: realAgent(t, files...), Home: home, Allowed: []string{inline(last)}}

	for _, setting := range []string{"", "MaxAuthTries 2", "PasswordAuthentication yes"} {
		err := startSSHD(t, setting).login(t, src, newKey(t).PublicKey())
		wantRefusal(t, err, "it accepted none of your SSH keys")
	}
}

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v with code %d, want a refusal with %q", err, outcome.CodeOf(err), text)
	}
}

// sshdHasSeveralHostKeys pins a key of each type, and then of a server with all types. More keys change nothing.
func sshdHasSeveralHostKeys(t *testing.T) {
	s := startSSHD(t)
	s.addHostKey("rsa")
	s.addHostKey("ecdsa")
	all := s.hostKeys

	for _, first := range [][]string{all[:1], all[1:2], all[2:], all} {
		cfg := s.config()
		s.hostKeys = first
		s.restart()
		must(t, openAndClose(t, cfg))
		pinned, err := os.ReadFile(cfg.KnownHosts)
		must(t, err)

		s.hostKeys = all
		s.restart()
		must(t, openAndClose(t, cfg))
		now, err := os.ReadFile(cfg.KnownHosts)
		must(t, err)
		if string(now) != string(pinned) || strings.Count(string(now), "\n") != 1 {
			t.Errorf("with %s, it recorded\n%s\nand then\n%s", first, pinned, now)
		}
	}
}

// sshdChangesItsHostKey replaces the key with one of the same type, and with one of another.
func sshdChangesItsHostKey(t *testing.T) {
	s := startSSHD(t)
	admin := s.config()
	must(t, openAndClose(t, admin))

	first, err := os.ReadFile(s.path(s.hostKeys[0] + ".pub"))
	must(t, err)
	person := admin
	person.Issued = &Issued{HostKey: string(first)}
	must(t, openAndClose(t, person))

	for _, kind := range []string{"ed25519", "ecdsa"} {
		s.hostKeys = nil
		shown := ssh.FingerprintSHA256(s.addHostKey(kind))
		s.restart()

		wantRefusal(t, openAndClose(t, admin), "it is "+shown)
		wantRefusal(t, openAndClose(t, person), "its host key is "+shown)
	}
}
