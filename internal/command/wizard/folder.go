package wizard

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/estate/gitignore"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

const (
	sshKeyFile = "ssh.key"
	schemaFile = "estate.schema.json"
	maxFile    = 1 << 20
)

// File is one file of a new environment.
type File struct {
	Path string `json:"path"`
	What string `json:"what"`
	Kept bool   `json:"kept"` // it existed before
}

// folder is where the environment goes, with its age key: the one that is there, or a new one.
type folder struct {
	dir       string
	identity  vault.Secret // empty if the folder has one
	recipient string
	schema    func() ([]byte, error)
	values    map[string]vault.Secret // for values.age
}

func (f *folder) path(name string) string { return filepath.Join(f.dir, name) }

func (f *folder) has(name string) bool {
	_, err := os.Lstat(f.path(name))
	return err == nil
}

// openFolder refuses a folder in which init cannot begin or continue. It writes nothing.
func openFolder(dir string) (*folder, error) {
	f := &folder{dir: dir, schema: estate.Schema}
	if _, err := os.ReadDir(dir); dir == "" || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, outcome.Refuse(fmt.Sprintf("%q cannot be the folder of an environment", dir), "", "name another folder").Because(err)
	}
	if file := estate.FileOf(dir); file != dir && f.has(filepath.Base(file)) {
		return nil, outcome.Refuse(file+" exists already", "init replaces no file", "edit it, or name another folder")
	}
	for name, key := range map[string]string{vault.FileName: vault.IdentityName, sshKeyFile + ".pub": sshKeyFile} {
		if f.has(name) && !f.has(key) {
			return nil, outcome.Refuse(f.path(name)+" exists without "+key, "a new key could not decrypt it",
				"put its key there, or name another folder")
		}
	}
	if f.has(vault.IdentityName) {
		return f, f.readIdentity()
	}
	key, err := vault.NewAgeKey(false)
	if err != nil {
		return nil, err
	}
	f.identity, f.recipient = key.Identity, key.Recipient
	return f, nil
}

// readIdentity takes the age key of an earlier run, or one that the user put there.
func (f *folder) readIdentity() error {
	path := f.path(vault.IdentityName)
	text, _ := input.ReadFile(path, maxFile)
	if f.recipient = vault.PublicKeyIn(text); f.recipient == "" {
		return outcome.Refuse(path+" cannot be used",
			"it has no readable age key that needs neither a passphrase nor a plug-in", "move it away, or name another folder")
	}
	if !f.has(vault.FileName) {
		return nil
	}
	bundle := vault.File{Path: f.path(vault.FileName)}
	if _, err := bundle.Load(vault.Keys{}, time.Now()); err != nil {
		return outcome.Refuse("could not decrypt "+bundle.Path+" with "+path, "it has another key, or it is damaged",
			"put its key there, or name another folder")
	}
	return nil
}

// write creates the files that are missing. Each appears whole or not at all. Git ignores the keys before
// they exist, and estate.yaml comes last, so that another run continues an interrupted one.
func (f *folder) write(text []byte, e *estate.Estate, withSSHKey bool) (files []File, err error) {
	create := func(name, what string, write func(path string) error) {
		file := File{f.path(name), what, f.has(name) && name != estate.FileName}
		if err == nil && !file.Kept {
			err = write(file.Path)
		}
		files = append(files, file)
	}
	if err = os.MkdirAll(f.dir, 0o755); err == nil {
		_, err = gitignore.Add(f.dir)
	}
	files = append(files, File{Path: f.path(gitignore.FileName), What: "keeps private keys out of git"})
	create(vault.IdentityName, "decrypts secrets.age, so keep a copy in a safe place",
		vault.AgeKey{Identity: f.identity, Recipient: f.recipient}.Create)
	if withSSHKey {
		create(sshKeyFile, "your private SSH key", writeSSHKey)
		create(sshKeyFile+".pub", "your public SSH key", writePublicKey)
	}
	create(vault.FileName, "the secrets bundle (encrypted cluster keys), safe to commit", func(path string) error {
		_, err := vault.File{Path: path, Recipients: e.Recipients()}.New(e.Talos.Version, time.Now())
		return err
	})
	if len(f.values) > 0 {
		create(vault.ValuesName, "where alerts and the heartbeat go, encrypted; commit it", func(path string) error {
			return vault.File{Path: path, Recipients: e.Recipients()}.Values().Create(f.values)
		})
	}
	create(schemaFile, "lets your editor check estate.yaml", f.writeSchema)
	create(estate.FileName, "describes the estate, for you to edit",
		func(path string) error { return vault.Create(path, text, 0o644) })
	if err != nil {
		return nil, outcome.Fail("could not write the environment "+f.dir, "",
			"fix that, and run the command again to continue").Because(err)
	}
	return files, nil
}

func (f *folder) writeSchema(path string) error {
	schema, err := f.schema()
	if err != nil {
		return err
	}
	return vault.Create(path, append(schema, '\n'), 0o644)
}

func writeSSHKey(path string) error {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		return err
	}
	return vault.Create(path, pem.EncodeToMemory(block), 0o600)
}

// writePublicKey derives a .pub file from the private key next to it.
func writePublicKey(path string) error {
	private := strings.TrimSuffix(path, ".pub")
	text, err := input.ReadFile(private, maxFile)
	if err != nil {
		return err
	}
	key, err := ssh.ParsePrivateKey(text)
	if err != nil {
		return fmt.Errorf("%s: %w", private, err)
	}
	return vault.Create(path, ssh.MarshalAuthorizedKey(key.PublicKey()), 0o644)
}
