package vault

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"filippo.io/age/tag"

	"bastide/internal/outcome"
)

// The test binary is also the plug-in "token". Its keys are age's own, and it asks for a PIN.
func init() {
	if filepath.Base(os.Args[0]) != program("token") {
		return
	}
	p, err := plugin.New("token")
	if err != nil {
		panic(err)
	}
	p.HandleRecipient(func(data []byte) (age.Recipient, error) {
		all, err := age.ParseRecipients(bytes.NewReader(data))
		if err != nil {
			return nil, err
		}
		return all[0], nil
	})
	p.HandleIdentity(func(data []byte) (age.Identity, error) {
		all, err := age.ParseIdentities(bytes.NewReader(data))
		if err != nil {
			return nil, err
		}
		return behindPIN{p, all[0]}, nil
	})
	if strings.HasSuffix(os.Args[1], "recipient-v1") {
		os.Exit(p.RecipientV1())
	}
	os.Exit(p.IdentityV1())
}

type behindPIN struct {
	plugin *plugin.Plugin
	key    age.Identity
}

func (b behindPIN) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	_ = b.plugin.DisplayMessage("touch me")
	if pin, err := b.plugin.RequestValue("PIN:", true); err != nil || pin != "1234" {
		return nil, errors.New("wrong PIN")
	}
	return b.key.Unwrap(stanzas)
}

// installToken makes the plug-in the only program of this machine.
func installToken(t *testing.T) {
	t.Helper()
	self, err := os.Executable()
	dir := t.TempDir()
	if err = errors.Join(err, os.Symlink(self, filepath.Join(dir, program("token")))); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
}

func newToken(t *testing.T, name string) (identity, recipient string) {
	t.Helper()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	return plugin.EncodeIdentity(name, []byte(key.String())), plugin.EncodeRecipient(name, []byte(key.Recipient().String()))
}

func stored(t *testing.T, file File) *Bundle {
	t.Helper()
	b, err := first()
	if err == nil {
		err = file.write(b)
	}
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestPluginsOpenTheBundleOrArePassedOver(t *testing.T) {
	installToken(t)
	file, keys := person(t)
	native, _ := os.ReadFile(keys.IdentityFile)
	token, recipient := newToken(t, "token")
	absent, _ := newToken(t, "yubikey")
	file.Recipients = append(file.Recipients, recipient)
	b := stored(t, file)
	for _, c := range []struct{ name, identities, pin, want, said string }{
		{"the plug-in", token, "1234", "", "age-plugin-token: touch me"},
		{"a missing one before it", "# Slot: 1\r\n" + absent + "\r\n" + token, "1234", "", "age-plugin-token: touch me"},
		{"a missing one before a plain key", absent + "\n" + string(native), "", "", ""},
		{"a plain key needs no PIN", token + "\n" + string(native), "", "", ""},
		{"only a missing one", absent, "", "age-plugin-yubikey is not in PATH; install the plug-in", ""},
		{"a wrong PIN", token, "1", "age-plugin-token failed: wrong PIN", "age-plugin-token: touch me"},
		{"a damaged line", token + "\n" + absent[:len(absent)-1], "", "line 2 is damaged", ""},
	} {
		if err := os.WriteFile(keys.IdentityFile, []byte(c.identities), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, given := range []string{keys.IdentityFile, c.identities} {
			said := make(chan string, 100)
			loaded, err := file.Load(Keys{IdentityFile: given, Prompt: func(string) (Secret, error) { return NewSecret(c.pin), nil },
				Notice: func(text string) {
					if !strings.HasPrefix(text, "waiting") { // that depends on the machine's speed
						said <- text
					}
				}}, now)
			said <- ""
			if got := <-said; got != c.said {
				t.Errorf("%s: it said %q, want %q", c.name, got, c.said)
			}
			if c.want == "" && (err != nil || loaded.Fingerprint() != b.Fingerprint()) {
				t.Errorf("%s: %v", c.name, err)
			}
			if c.want != "" && (outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), c.want) ||
				strings.Contains(err.Error(), absent[20:40])) {
				t.Errorf("%s: got %v, want %q", c.name, err, c.want)
			}
		}
	}
}

func TestNoRecipientIsDroppedInSilence(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	file, keys := person(t)
	b := stored(t, file)
	loaded, err := file.Load(keys, now)
	if err != nil {
		t.Fatal(err)
	}
	token, recipient := newToken(t, "token")
	file.Recipients = append(file.Recipients, recipient)
	var said []string
	file.Notice = func(text string) { said = append(said, text) }
	before, _ := file.Sealed()
	other := file
	other.Path += ".other"
	_, advanced := file.Advance(loaded, loaded)
	for name, err := range map[string]error{"rekey": file.Rekey(loaded), "new": other.write(b), "rotate": advanced} {
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "install age-plugin-token") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if after, _ := file.Sealed(); !bytes.Equal(before, after) {
		t.Error("the bundle has changed")
	}
	journal, err := file.EncryptJournal([]byte("steps"))
	if err == nil {
		_, err = loaded.Decrypt(journal)
	}
	_, snapshot := file.EncryptSnapshot(b, io.Discard)
	if err != nil || snapshot != nil || len(said) != 2 || !strings.Contains(said[0], "age-plugin-token") ||
		!strings.Contains(said[1], "age-plugin-token") {
		t.Errorf("journal: %v, snapshot: %v, and it said %q", err, snapshot, said)
	}

	installToken(t) // the advice
	if err := file.Rekey(loaded); err != nil {
		t.Fatal(err)
	}
	if _, err := file.Load(Keys{IdentityFile: token, Prompt: func(string) (Secret, error) { return NewSecret("1234"), nil }}, now); err != nil {
		t.Error(err)
	}
}

func TestTagRecipientNeedsNoPlugin(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	point := key.PublicKey().Bytes()
	recipient, err := tag.NewClassicRecipient(append([]byte{2 | point[len(point)-1]&1}, point[1:33]...))
	if err != nil {
		t.Fatal(err)
	}
	sealed, err := File{Recipients: []string{recipient.String()}}.Seal([]byte("text"))
	if err != nil {
		t.Fatal(err)
	}
	var seen stanzaTypes
	if _, err := unseal(sealed, []age.Identity{&seen}); !errors.Is(err, errNoMatch) || len(seen) != 2 || seen[0] != "p256tag" || seen[1] != noteType {
		t.Errorf("%v, %q", err, seen)
	}
}

type stanzaTypes []string

func (s *stanzaTypes) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, one := range stanzas {
		*s = append(*s, one.Type)
	}
	return nil, age.ErrIncorrectIdentity
}

// age does not mix kinds of keys, and only the plug-in knows its own.
func TestSnapshotForAPostQuantumPlugin(t *testing.T) {
	installToken(t)
	key, err := age.GenerateHybridIdentity()
	b, other := first()
	if err = errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	var sealed bytes.Buffer
	w, err := File{Recipients: []string{plugin.EncodeRecipient("token", []byte(key.Recipient().String()))}}.EncryptSnapshot(b, &sealed)
	if err == nil {
		err = w.Close()
	}
	if err == nil {
		_, err = b.DecryptSnapshot(&sealed)
	}
	if err != nil {
		t.Error(err)
	}
}
