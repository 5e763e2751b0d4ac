package estate

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// The roles of people.
const (
	PersonReader   = "reader"
	PersonOperator = "operator"
	PersonAdmin    = "admin"
)

// PeopleName is the add-on with the rights of people.
const PeopleName = "people"

var personRoles = []string{PersonReader, PersonOperator, PersonAdmin}

// Admin says whether the person is an admin, whose key opens the secrets bundle.
func (p Person) Admin() bool { return p.Role == PersonAdmin }

// ReadsTalos says whether a person who is no admin gets a certificate for Talos, with the role os:reader. That role
// shows the token with which nodes join, so the file has to ask for it.
func (p Person) ReadsTalos() bool { return p.Talos != nil && *p.Talos }

// Group returns the only group in the person's certificate for Kubernetes. A certificate cannot be revoked, but the
// bindings of its group can be removed. The group depends on the age key, so adding another person of the same name
// later does not give an old certificate its rights back.
func (p Person) Group() string {
	sum := sha256.Sum256([]byte(strings.TrimSpace(p.AgeKey)))
	return "bastide:person:" + p.Name + ":" + hex.EncodeToString(sum[:10])
}

// Members are the people who are not admins. They get credentials instead of the secrets bundle.
func (e *Estate) Members() []Person {
	return slices.DeleteFunc(slices.Clone(e.People), Person.Admin)
}

// Recipients are the age keys that open the secrets bundle: secrets.recipients, and those of the admins.
func (e *Estate) Recipients() []string {
	out := slices.Clone(e.Secrets.Recipients)
	for _, p := range e.People {
		if p.Admin() && p.AgeKey != "" && !slices.Contains(out, p.AgeKey) {
			out = append(out, p.AgeKey)
		}
	}
	return out
}

// SSHKeys are the entries of admin.sshKeys and of all people: files, or the keys themselves.
func (e *Estate) SSHKeys() []string {
	out := slices.Clone(e.Admin.SSHKeys)
	for _, p := range e.People {
		if p.SSHKey != "" && !slices.Contains(out, p.SSHKey) {
			out = append(out, p.SSHKey)
		}
	}
	return out
}

// ProjectKeys returns the SSH keys to register in the project. A public estate has no bastion, so there only the
// admins' keys are registered, for rescue systems.
func (e *Estate) ProjectKeys() []string {
	out := slices.Clone(e.Admin.PublicKeys)
	for _, p := range e.People {
		if !e.Public() && p.PublicKey != "" && !slices.Contains(out, p.PublicKey) {
			out = append(out, p.PublicKey)
		}
	}
	return out
}

// SSHKeyEntry is the entry of acknowledged without which a non-admin's SSH key is not registered.
func (p Person) SSHKeyEntry() string { return about("people.sshKey", p.Name) }

// UnacknowledgedOwners returns the non-admins who have a public SSH key, and whose SSHKeyEntry the file lacks. An
// admin's key has none, even if a non-admin shares it.
func (e *Estate) UnacknowledgedOwners(key string) []Person {
	if slices.Contains(e.Admin.PublicKeys, key) {
		return nil
	}
	return slices.DeleteFunc(e.Members(), func(p Person) bool {
		return p.PublicKey != key || slices.Contains(e.Acknowledged, p.SSHKeyEntry())
	})
}

// SSHKeyOf returns the sshKey of one person as a list, which is empty if they have none.
func (e *Estate) SSHKeyOf(name string) []string {
	for _, p := range e.People {
		if p.Name == name && p.SSHKey != "" {
			return []string{p.SSHKey}
		}
	}
	return nil
}
