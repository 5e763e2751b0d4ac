package estate

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation"
)

// SecretsKeyName is the add-on that addons.secretsKey makes, and the name of its key in bastide iam.
const SecretsKeyName = "secrets"

func (e *Estate) secretsKey() string {
	return cmp.Or(e.Addons.SecretsKey.Key, e.Name+"-"+SecretsKeyName)
}

// HasSecrets says whether the estate keeps secrets of the application in Secret Manager.
func (s Services) HasSecrets() bool { return len(s.Secrets) > 0 || s.Postgres != nil }

// PasswordsPath is the folder in Secret Manager with the passwords of an estate's database users.
func PasswordsPath(estate string) string { return "/" + SecretsOfBastide + "/" + estate + "/postgres" }

func (s *source) validateSecretsKey(e *Estate) {
	const path = "addons.secretsKey"
	k := e.Addons.SecretsKey
	if k == nil {
		return
	}
	if !e.Services.HasSecrets() {
		s.refuse(path, "has nothing to read", "its key reads only services.secrets and the passwords of services.postgres",
			"list the application's secrets in services.secrets")
	}
	if k.Namespace != "" && len(validation.IsDNS1123Label(k.Namespace)) > 0 {
		s.refuse(path+".namespace", quoted(k.Namespace)+" cannot be a namespace", "Kubernetes refuses the name",
			"write at most 63 lower-case letters, digits and dashes")
	}
	if k.Name != "" && len(validation.IsDNS1123Subdomain(k.Name)) > 0 {
		s.refuse(path+".name", quoted(k.Name)+" cannot be a Secret's name", "Kubernetes refuses the name",
			"write lower-case letters, digits and dashes")
	}
	s.validateKeyName(path+".key", k.Key)
	taken := slices.ContainsFunc(e.Services.Secrets, func(c SecretContainer) bool { return c.Name == e.secretsKey() })
	for program, secret := range e.KeySecrets() {
		taken = taken || (program != SecretsKeyName && secret == e.secretsKey())
	}
	if taken {
		s.refuse(path+".key", quoted(e.secretsKey())+" is also the name of another secret of the file",
			"one would replace the other",
			"choose another name")
	}
}
