package iam

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// readValues is the permission set for reading the values of secrets. Only this set gets a condition, because a
// condition on the right to list would make every listing fail.
const readValues = "SecretManagerSecretAccess"

// secrets returns the application for a program that copies the user's secrets into the cluster. It needs two
// permission sets, because External Secrets lists secrets and reads a version's number before it reads the value.
func secrets(e *estate.Estate) Application {
	a := named(e, estate.SecretsKeyName)
	a.For, a.Keep = "a program such as External Secrets: reading the application's secrets",
		"a Secret of that program, or let addons.secretsKey do that"
	a.Also = alsoOfSecrets(e)
	var tests, what []string
	for _, s := range e.Services.Secrets {
		tests = append(tests, fmt.Sprintf("resource.name == %q", "/"+s.Name))
	}
	if tests != nil {
		what = append(what, "services.secrets, as the file lists them today")
	}
	if e.Services.Postgres != nil {
		tests = append(tests, fmt.Sprintf("resource.name.startsWith(%q)", estate.PasswordsPath(e.Name)+"/"))
		what = append(what, "the passwords of all database users")
	}
	a.Condition = inRegion(e, tests...)
	a.Grants = []Grant{
		{Set: "SecretManagerReadOnly",
			Why: "to find secrets; it shows names, tags and versions of all in the project, but no values"},
		{Set: readValues, Why: "to read " + strings.Join(what, ", and "),
			Doubt: "a condition on their names limits it, as Scaleway's documentation describes"},
	}
	if secret := e.KeySecrets()[estate.SecretsKeyName]; secret != "" {
		return inCluster(e, secret, a)
	}
	return a
}

// inRegion is a condition on secrets. The shell function "set_rules" recognises one that bastide wrote by this form.
func inRegion(e *estate.Estate, tests ...string) string {
	return fmt.Sprintf("resource.locality.startsWith(%q) && (%s)", e.Scaleway.Region, strings.Join(tests, " || "))
}

// secretsRead says which secrets of Secret Manager bastide itself reads; it is empty if none.
func secretsRead(e *estate.Estate) string {
	var what []string
	if len(e.KeySecrets()) > 0 {
		what = append(what, "the API keys of programs in the cluster")
	}
	if e.Secrets.InSecretManager() {
		what = append(what, "the secrets that secrets.values names")
	}
	return strings.Join(what, ", and ")
}

// Rule is a rule of a policy in the project.
type Rule struct {
	Sets      []string
	Condition string
	Deny      bool
}

// Rules are the application's rights in the project, and then its denial.
func (a Application) Rules() []Rule {
	if a.Denied.Set == "" {
		return a.allowing()
	}
	return append(a.allowing(), Rule{Sets: []string{a.Denied.Set}, Deny: true})
}

func (a Application) allowing() []Rule {
	if a.Condition == "" {
		return []Rule{{Sets: a.Sets()}}
	}
	return []Rule{{Sets: slices.DeleteFunc(a.Sets(), func(set string) bool { return set == readValues })},
		{Sets: []string{readValues}, Condition: a.Condition}}
}
