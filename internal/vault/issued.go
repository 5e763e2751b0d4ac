package vault

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// Issued says for what a person's credentials were issued. An admin cannot decrypt them, so it is in the clear.
// All but the role and the dates are digests.
type Issued struct {
	Role        string    `json:"role"` // or the groups
	Talos       bool      `json:"talos"`
	AgeKey      string    `json:"ageKey"`
	SSHKey      string    `json:"sshKey"`
	Addresses   string    `json:"addresses"`
	HostKey     string    `json:"hostKey"` // empty if it is not known
	Authorities string    `json:"authorities"`
	Expires     time.Time `json:"expires"`

	EarlierExpires time.Time `json:"earlierExpires,omitzero"` // see Term

	// KnownToken is the TokenDigest of the time when the person lost their certificate for Talos.
	KnownToken string `json:"knownToken,omitempty"`
}

// Term says when the kubeconfigs stop working that a person has exported.
type Term struct {
	Expires        time.Time `json:"expires"`
	EarlierExpires time.Time `json:"earlierExpires,omitzero"` // of those from before the last renewal
}

// Issued describes credentials that this run has issued.
func (c *Credentials) Issued() Issued { return c.issued }

// TokenDigest stands for the token with which nodes join. It is made of the token's ID, which is no secret.
func (b *Bundle) TokenDigest() string { return ShortDigest(b.TokenID()) }

// NoteKnownToken records that an earlier file of the person showed them the bundle's token, so that later runs can say
// that a rotation is still due.
func (c *Credentials) NoteKnownToken(b *Bundle) { c.issued.KnownToken = b.TokenDigest() }

// groupsPrefix begins the Role of a person with groups. It is part of the stored format of credentials.
const groupsPrefix = "groups "

// HasGroups reports whether the person gets their rights from groups instead of a role.
func (i Issued) HasGroups() bool { return strings.HasPrefix(i.Role, groupsPrefix) }

// IssuedFor describes credentials, without their authorities and their date.
func IssuedFor(p estate.Person, a Access) Issued {
	i := Issued{Role: p.Role, Talos: p.ReadsTalos(), AgeKey: ShortDigest(p.AgeKey), SSHKey: ShortDigest(p.PublicKey)}
	if len(p.Groups) > 0 {
		i.Role = groupsPrefix + strings.Join(p.Groups, ", ")
	}
	if a.HostKey != "" {
		i.HostKey = ShortDigest(a.HostKey)
		a.HostKey = ""
	}
	text, _ := json.Marshal(a) //nolint:errchkjson // addresses and texts always encode
	i.Addresses = ShortDigest(string(text))
	return i
}

// Issuer is the digest of the authorities that sign credentials now, and of those that credentials have to trust.
func (b *Bundle) Issuer() string {
	c := b.machine.Certs
	// The order of the trusted ones changes in a rotation, and means nothing.
	lines := strings.Fields(
		string(bytes.Join([][]byte{trusted(c.OS, b.rotation.OS), trusted(c.K8s, b.rotation.K8s)}, []byte("\n"))))
	slices.Sort(lines)
	return ShortDigest(append(lines, string(b.entry(c.OS, b.rotation.OS).Crt),
		string(b.entry(c.K8s, b.rotation.K8s).Crt))...)
}

// IssuesUntil is when credentials expire that are issued now.
func (b *Bundle) IssuesUntil(now time.Time) time.Time {
	c := b.machine.Certs
	until := now.Add(CredentialsLifetime)
	if end := earliest(b.entry(c.OS, b.rotation.OS), b.entry(c.K8s, b.rotation.K8s)); end.Before(until) {
		return end
	}
	return until
}

// List gives the credentials in the folder, by name. It passes over files that bastide did not write.
func (p People) List() (map[string]Issued, error) {
	out := map[string]Issued{}
	if info, err := os.Stat(p.dir()); errors.Is(err, fs.ErrNotExist) || (err == nil && !info.IsDir()) {
		return out, nil
	}
	files, err := os.ReadDir(p.dir())
	if err != nil {
		return nil, outcome.CannotTell("could not read "+p.dir(), "", "check its permissions").Because(err)
	}
	for _, file := range files {
		name, is := strings.CutSuffix(file.Name(), ".age")
		if !is || file.IsDir() {
			continue
		}
		sealed, err := input.ReadFile(p.Path(name), maxSealed)
		if errors.Is(err, fs.ErrPermission) {
			return nil, outcome.CannotTell("could not read "+p.Path(name), "", "check its permissions").Because(err)
		}
		if n := headerOf(sealed).note; n != nil && n.Issued != nil {
			out[name] = *n.Issued
		}
	}
	return out, nil
}

// Remove deletes a person's file, and the folder with the last one.
func (p People) Remove(name string) error {
	if err := os.Remove(p.Path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return outcome.Fail("could not delete "+p.Path(name), "", "make sure that its directory is writable").Because(err)
	}
	_ = os.Remove(p.dir()) // it fails while there are other files
	return nil
}
