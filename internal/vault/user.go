package vault

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
)

// User finds out what the user's age key opens: the bundle, or one person's credentials. It reads the key once, so
// that a passphrase is asked for once. It is safe for concurrent use.
type User struct {
	File   File
	Keys   Keys
	People []estate.Person

	mu          sync.Mutex
	read        []age.Identity
	bundle      *Bundle
	credentials *Credentials
}

// Bundle decrypts the bundle.
func (u *User) Bundle(now time.Time) (*Bundle, error) {
	b, c, err := u.Open(now)
	if c != nil {
		return nil, c.NeedsAdmin("this command needs the secrets bundle", "only an admin can open it", u.People)
	}
	return b, err
}

func roleText(role string) string {
	if role == "" {
		return ""
	}
	return "the role " + role
}

// Open returns the bundle or the credentials, never both. If the user names the age key of a person who is no admin,
// an admin's age key in the folder is not used.
func (u *User) Open(now time.Time) (*Bundle, *Credentials, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.bundle != nil || u.credentials != nil {
		return u.bundle, u.credentials, nil
	}
	keys := u.Keys
	keys.read = &u.read
	members := slices.DeleteFunc(slices.Clone(u.People), estate.Person.Admin)

	var unusable error // why the named person's credentials do not open
	b, unopened := u.File.loadWithFallback(keys, now, func() bool {
		u.credentials, unusable = u.File.People().open(members, u.read)
		return u.credentials == nil && unusable == nil
	})
	if u.credentials != nil || unusable != nil {
		return nil, u.credentials, unusable
	}
	if unopened == nil {
		b.person = u.adminOf(b.identities)
		u.addOtherKeys(b)
		u.bundle = b
		return b, nil, nil
	}

	if len(members) == 0 {
		return nil, nil, unopened
	}
	if there, _ := u.File.Exists(); !there { // then no key was read; a member needs no bundle
		beside := filepath.Join(filepath.Dir(u.File.Path), IdentityName)
		if _, err := os.Stat(beside); err == nil && keys.IdentityFile == "" {
			keys.IdentityFile = beside
		}
		if _, err := keys.identities(); err != nil {
			return nil, nil, unopened
		}
	}
	c, err := u.File.People().open(members, u.read)
	if c == nil {
		return nil, nil, cmp.Or(err, unopened)
	}
	u.credentials = c
	return nil, c, nil
}

// adminOf is the name of the admin who has one of the identities; empty if there is none.
func (u *User) adminOf(identities []age.Identity) string {
	own := publicKeys(identities)
	admins := slices.DeleteFunc(slices.Clone(u.People), func(p estate.Person) bool { return !p.Admin() })
	if i := slices.IndexFunc(admins, func(p estate.Person) bool { return own[p.AgeKey] }); i >= 0 {
		return admins[i].Name
	}
	if len(own) == len(identities) {
		return ""
	}
	// A plug-in does not tell its public key, but it can decrypt.
	for _, p := range admins {
		if sealed, err := (File{Recipients: []string{p.AgeKey}}).Seal(nil); err == nil {
			if _, err := unseal(sealed, identities); err == nil {
				return p.Name
			}
		}
	}
	return ""
}

// publicKeys are the recipients of the identities that need no plug-in.
func publicKeys(identities []age.Identity) map[string]bool {
	out := map[string]bool{}
	for _, id := range identities {
		switch key := id.(type) {
		case *age.X25519Identity:
			out[key.Recipient().String()] = true
		case *age.HybridIdentity:
			out[key.Recipient().String()] = true
		}
	}
	return out
}

// Person is the name in people of the admin who opened the bundle; empty if the file has none for their key.
func (b *Bundle) Person() string { return b.person }

// Follows gives a bundle that replaces another, as in a rotation, the same admin.
func (b *Bundle) Follows(old *Bundle) {
	if old != nil && b.person == "" && old.person != "" {
		b.person = old.person
	}
}
