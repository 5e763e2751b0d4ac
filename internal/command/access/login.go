package access

import (
	"cmp"
	"crypto/x509"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/role"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// Login says whose certificate a kubeconfig or talosconfig contains.
type Login struct {
	User    string
	Admin   bool
	Expires time.Time
}

// LoginOf reads the certificate of an exported file. A kubeconfig for OpenID Connect has none.
func LoginOf(file []byte) (_ Login, found bool) {
	all := vault.ClientCertificates(file)
	if len(all) == 0 {
		return Login{}, false
	}

	c := all[0]
	return Login{User: cmp.Or(c.Subject.CommonName, "admin"), Admin: isAdmin(c), Expires: c.NotAfter.UTC()}, true
}

// HasAdmin reports whether any context of a kubeconfig or talosconfig has full access.
func HasAdmin(file []byte) bool { return slices.ContainsFunc(vault.ClientCertificates(file), isAdmin) }

func isAdmin(c *x509.Certificate) bool {
	groups := c.Subject.Organization
	return slices.Contains(groups, "system:masters") || slices.Contains(groups, string(role.Admin))
}

// String describes the login to the user who exported it.
func (l Login) String() string {
	text := "it logs in as " + l.User + " until " + outcome.Time(l.Expires)
	if l.Admin {
		text += ", has full access, and cannot be revoked"
	}
	return text
}

// refuseFallback refuses a user who named one age key, and would get an admin's certificate through another.
func refuseFallback(s *session.Session) error {
	if member, err := s.Credentials(); member != nil || err != nil {
		return err
	}

	bundle, _ := s.Bundle() // locate reports the error
	if bundle == nil || !bundle.FellBack() {
		return nil
	}
	return outcome.Refuse("no credentials were written",
		"the age key in "+vault.IdentityVariable+" has no access to this estate",
		"add its owner to people, and apply the file; or unset the variable to get an admin's credentials from "+
			vault.IdentityName+" in "+s.Path())
}

// noteFallback tells the user of a door that it did not open with the age key that they named. A door is not refused,
// because its credentials end with it, and one shell often serves an estate and its rehearsal.
func (t *target) noteFallback() {
	if t.member != nil {
		return
	}

	if bundle, _ := t.Bundle(); bundle != nil && bundle.FellBack() {
		t.Notice("the age key in " + vault.IdentityVariable + " has no access to this estate; " +
			"you are logged in as an admin, through " + vault.IdentityName + " in " + t.Path())
	}
}
