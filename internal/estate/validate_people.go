package estate

import (
	"regexp"
	"slices"
	"strings"
)

// personName matches the names that are safe for a file, for a user in a certificate, and for an object of RBAC.
var personName = regexp.MustCompile(`^[a-z]([a-z0-9.-]*[a-z0-9])?$`)

const maxPersonName = 32

// reservedPeople are users that a cluster has already.
var reservedPeople = []string{"admin", "kubernetes-admin", "apiserver-kubelet-client", "kube-apiserver-kubelet-client",
	"front-proxy-client"}

var groupName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9:._@/-]{0,127}$`)

func (s *source) validatePeople(e *Estate) {
	keyOf := map[string]string{}
	for i, p := range e.People {
		path := indexed("people", i)
		s.validatePersonName(path+".name", p.Name)
		s.validateRights(e, path, p)
		if strings.HasPrefix(p.SSHKey, "~") {
			s.refuse(path+".sshKey", quoted(p.SSHKey)+" is in a home directory",
				"that is another key on each colleague's machine",
				"copy the .pub file into the environment's folder and name it there, or write the key itself")
		} else if p.SSHKey != "" {
			s.validateSSHKey(path+".sshKey", p.SSHKey)
		}
		if p.AgeKey == "" || !s.validateAgeKey(path+".ageKey", p.AgeKey) {
			continue
		}
		key := strings.TrimSpace(p.AgeKey)
		if first, twice := keyOf[key]; twice {
			s.refuse(path+".ageKey", "is also the key of "+first, "each could open the other's credentials",
				"let each person make a key with `"+keygen+"`")
		}
		keyOf[key] = path
		if !p.Admin() && !s.refused[path+".role"] &&
			slices.ContainsFunc(e.Secrets.Recipients, func(r string) bool { return strings.TrimSpace(r) == key }) {
			s.refuse(path+".ageKey", "is also in secrets.recipients",
				"that key opens the secrets bundle, which is all that an admin has",
				"remove it from secrets.recipients, or write role: admin")
		}
	}
	sameNames(s, "people", e.People, func(p Person) string {
		return p.Name
	}, "the audit log could not tell them apart", "give each person a name of their own")
	s.validateKeyKinds(e)
	s.needAdminKey("secrets.recipients", e.Recipients(), "recipients: [age1...]", "")
	keys := slices.Clone(e.Admin.SSHKeys)
	for _, p := range e.People {
		if p.Admin() && p.SSHKey != "" {
			keys = append(keys, p.SSHKey)
		}
	}
	s.needAdminKey("admin.sshKeys", keys, "sshKeys: [~/.ssh/id_ed25519.pub]", " and an sshKey")
}

// needAdminKey refuses a file in which no admin has a key of one kind.
func (s *source) needAdminKey(path string, keys []string, example, with string) {
	if len(keys) > 0 {
		return
	}
	what := "is missing"
	verb := "add "
	or := ""
	if _, written := s.at[path]; written {
		what, verb = "is empty", "write "
	}
	if _, team := s.at["people"]; team {
		or = "; or give one of people role: admin" + with
	}
	s.refuse(path, what, "it has no default", verb+example+", with your own value"+or)
}

func (s *source) validatePersonName(path, name string) {
	switch {
	case name == "":
	case !personName.MatchString(name) || strings.Contains(name, "..") || strings.Contains(name, ".-") ||
		strings.Contains(name, "-."):
		s.refuse(path, quoted(name)+" cannot be a person's name", "it names a file, a user of Kubernetes and a binding",
			"use small letters and digits, with - or . between them, such as ada or ada.king")
	case slices.Contains(reservedPeople, name):
		s.refuse(path, quoted(name)+" is taken", "the cluster has a user of this name", "write the person's own name")
	default:
		s.short(path, name, maxPersonName, "a person's name")
	}
}

// validateRights checks that a person has either a role or groups, or works for a tenant, and that no group is one
// of Kubernetes or of bastide.
func (s *source) validateRights(e *Estate, path string, p Person) {
	s.oneOf(path+".role", p.Role, personRoles, "bastide has these roles; for other rights, write groups")
	switch {
	case p.Role != "" && len(p.Groups) > 0:
		s.refuse(path+".groups", "is set together with role", "a person has the rights of one role, or those of their groups",
			"remove one of the two")
	case p.Role == "" && len(p.Groups) == 0 && !s.refused[path+".groups"] && !e.worksForTenant(p.Name):
		s.refuse(path+".role", "is missing", "a person needs a role or groups",
			"add role: reader, operator or admin; or groups: [NAME]; or name them in tenants.namespaces[].people")
	}
	if _, written := s.at[path+".talos"]; written && p.Admin() && !p.ReadsTalos() {
		s.refuse(path+".talos", "is false for an admin", "the secrets bundle opens Talos too",
			"remove the line, or write another role")
	}
	for i, group := range p.Groups {
		here := indexed(path+".groups", i)
		switch {
		case !groupName.MatchString(group):
			s.refuse(here, quoted(group)+" cannot be a group's name", "a name has at most 128 letters, digits and : . _ @ / -",
				"write a name such as developers")
		case strings.HasPrefix(group, "system:"), strings.HasPrefix(group, "kubeadm:"):
			s.refuse(here, quoted(group)+" belongs to Kubernetes",
				"its members can take over the cluster or act as a part of it",
				"write a group of your own and bind a role to it, or write role: admin")
		case strings.HasPrefix(group, "bastide:"):
			s.refuse(here, quoted(group)+" belongs to bastide", "such groups hold the rights of single people",
				"write a group of your own")
		}
	}
	s.noRepeat(path+".groups", p.Groups)
}

// worksForTenant says whether a tenant lists the person among its people.
func (e *Estate) worksForTenant(name string) bool {
	return e.Tenants != nil && slices.ContainsFunc(e.Tenants.Namespaces, func(t Tenant) bool {
		return slices.Contains(t.People, name)
	})
}

// validateKeyKinds refuses an admin's key that age cannot use together with the other recipients of the bundle.
// Other people have a file of their own, so their key can be of any kind.
func (s *source) validateKeyKinds(e *Estate) {
	known := slices.DeleteFunc(e.Recipients(), func(key string) bool { return !kindKnown(key) })
	for i, p := range e.People {
		if p.Admin() && kindKnown(p.AgeKey) && PostQuantum(p.AgeKey) != PostQuantum(known[0]) {
			s.refuseMixed(indexed("people", i)+".ageKey", p.AgeKey)
		}
	}
}

// readPeopleKeys reads the SSH keys of people. Those of admins also go into Admin.PublicKeys.
func (s *source) readPeopleKeys(e *Estate) {
	keyOf := map[string]string{}
	for i := range e.People {
		p := &e.People[i]
		path := indexed("people", i)
		if p.SSHKey == "" {
			continue
		}
		line, ok := s.sshKeyLine(e, namedFile{path: path + ".sshKey", file: p.SSHKey})
		if !ok {
			continue
		}
		if first, twice := keyOf[line]; twice {
			s.refuse(path+".sshKey", "is also the key of "+first, "one could not leave without the other",
				"make a key for each person with ssh-keygen")
		}
		keyOf[line], p.PublicKey = path, line
		if p.Admin() && !slices.Contains(e.Admin.PublicKeys, line) {
			e.Admin.PublicKeys = append(e.Admin.PublicKeys, line)
		}
	}
	// A key of a person who is no admin must not be in admin.sshKeys too. An entry in a home directory is exempt,
	// because it names the key of the user who runs bastide.
	for i, entry := range e.Admin.SSHKeys {
		line, _ := s.sshKeyLine(e, namedFile{path: indexed("admin.sshKeys", i), file: entry})
		j := slices.IndexFunc(e.People, func(p Person) bool { return line != "" && p.PublicKey == line && !p.Admin() })
		if j >= 0 && !strings.HasPrefix(entry, "~") {
			s.refuse(indexed("people", j)+".sshKey", "is also "+indexed("admin.sshKeys", i),
				"it would stay when the person leaves", "remove it from admin.sshKeys")
		}
	}
}
