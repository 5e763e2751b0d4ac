package access

import (
	"cmp"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/role"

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

// warnOfFallback warns a user who named one age key, and gets the credentials of another.
func (t *target) warnOfFallback() {
	if bundle, isAdmin := t.client.(*vault.Bundle); isAdmin && bundle.FellBack() {
		t.Notice("warning: these are an admin's credentials, from " + vault.IdentityName + " in " + t.Path() +
			", because the age key in " + vault.IdentityVariable + " has no access to this estate; " +
			"if you meant that key's owner, delete these credentials, and add the owner to people first")
	}
}
