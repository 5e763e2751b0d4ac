package vault

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// PeopleFolder has the credentials of people, next to the bundle.
const PeopleFolder = "people"

// People is the folder with the credentials of people.
type People struct{ bundle File }

// People returns the folder of credentials that is next to the bundle.
func (f File) People() People { return People{f} }

func (p People) dir() string { return filepath.Join(filepath.Dir(p.bundle.Path), PeopleFolder) }

// Path is the file of a person's credentials.
func (p People) Path(name string) string { return filepath.Join(p.dir(), name+".age") }

// credentialsText is the content of such a file.
type credentialsText struct {
	Format     int      `json:"format"`
	Name       string   `json:"name"`
	Role       string   `json:"role,omitempty"`
	Groups     []string `json:"groups,omitempty"`
	Access     Access   `json:"access"`
	Talos      pair     `json:"talos"`
	Kubernetes pair     `json:"kubernetes"`

	OthersExpire time.Time `json:"otherAuthoritiesExpire,omitzero"`
}

// The formats of that text. A version that knows only the first would call a file without a certificate for Talos
// damaged. For the second, it says that a later version is needed.
const (
	formatWithTalos    = 1
	formatWithoutTalos = 2
)

// askAdmin says how a person gets newer credentials.
func askAdmin(name string) advice.Advice {
	return advice.Sayf("pull the newest %s/%s.age from git; if there is none, ask an admin to run `%s` and to commit it",
		PeopleFolder, name, advice.Up())
}

// Renew says how to get newer credentials.
func (c *Credentials) Renew() advice.Advice { return askAdmin(c.Name) }

// Write encrypts credentials to an age key, and replaces the person's file in one step.
func (p People) Write(c *Credentials, ageKey string) error {
	format := formatWithoutTalos
	if c.ReadsTalos() {
		format = formatWithTalos
	}
	plain, err := json.Marshal(credentialsText{format, c.Name, c.Role, c.Groups, c.Access, c.talos, c.kubernetes,
		c.othersExpire})
	if err != nil {
		return err
	}
	file := File{Path: p.Path(c.Name), Recipients: []string{ageKey}, Notice: p.bundle.Notice, issued: &c.issued}
	sealed, err := file.Seal(plain)
	if err != nil {
		return outcome.Refuse("could not encrypt "+file.Path, "", SealAdvice(err)).Because(err)
	}
	return p.put(file.Path, sealed)
}

func (p People) put(path string, content []byte) error {
	err := os.MkdirAll(p.dir(), 0o750)
	if err == nil {
		err = File{Path: path}.place(content, os.Rename)
	}
	if err != nil {
		return outcome.Fail("could not write "+path, "", "make sure that its directory is writable and has room").Because(err)
	}
	return nil
}

// open decrypts the file of one of the people. It returns nil if the identities open none.
func (p People) open(people []estate.Person, identities []age.Identity) (*Credentials, error) {
	own := publicKeys(identities)
	for _, person := range people {
		path := p.Path(person.Name)
		mine := own[person.AgeKey]
		sealed, err := input.ReadFile(path, maxSealed)
		var plain []byte
		if err == nil {
			plain, err = unseal(sealed, identities)
		}
		switch {
		case err == nil:
			return parseCredentials(path, person.Name, plain)
		case mine && errors.Is(err, fs.ErrNotExist):
			return nil, outcome.Refuse("found no credentials at "+path, fmt.Sprintf("an admin's `%s` writes them", advice.Up()),
				askAdmin(person.Name))
		case mine:
			return nil, outcome.Refuse("could not decrypt "+path, "", askAdmin(person.Name)).Because(err)
		}
	}
	return nil, nil
}

func parseCredentials(path, name string, plain []byte) (*Credentials, error) {
	var t credentialsText
	if err := json.Unmarshal(plain, &t); err != nil || t.Format < formatWithTalos || t.Name != name {
		// the error could quote a key
		return nil, outcome.Refuse(path+" cannot be used", fmt.Sprintf("`%s` did not write it for %s", advice.Up(), name),
			askAdmin(name))
	}
	if t.Format > formatWithoutTalos {
		return nil, outcome.Refuse(path+" cannot be used", "a later version of bastide wrote it", "use that version")
	}
	c := &Credentials{Name: t.Name, Role: t.Role, Groups: t.Groups, Access: t.Access, talos: t.Talos,
		kubernetes: t.Kubernetes, othersExpire: t.OthersExpire}
	if err := c.check(); err != nil {
		return nil, outcome.Refuse(path+" cannot be used", "", askAdmin(name)).Because(err)
	}
	return c, nil
}
