package access

import (
	"cmp"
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

	subject := all[0].Subject
	groups := subject.Organization
	admin := slices.Contains(groups, "system:masters") || slices.Contains(groups, string(role.Admin))
	return Login{User: cmp.Or(subject.CommonName, "admin"), Admin: admin, Expires: all[0].NotAfter.UTC()}, true
}

// String describes the login to the user who exported it.
func (l Login) String() string {
	text := "it logs in as " + l.User + " until " + l.Expires.Format("2006-01-02 15:04 MST")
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
