package estate

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// LoginsName is the add-on that gives namespaces the Secrets of database users.
const LoginsName = "postgres-logins"

// Logins lists the database users whose Secret some namespace gets.
func (e *Estate) Logins() []DatabaseUser {
	if e.Services.Postgres == nil {
		return nil
	}
	all := slices.Clone(e.Services.Postgres.Users)
	return slices.DeleteFunc(all, func(u DatabaseUser) bool { return len(u.Namespaces) == 0 })
}

// SecretName is the name of the user's Secret in Kubernetes, which allows no underscores.
func (u DatabaseUser) SecretName() string { return "postgres-" + strings.ReplaceAll(u.Name, "_", "-") }

// ValueName names one key of the user's secret in Secret Manager. No name in secrets.values has this form.
func (u DatabaseUser) ValueName(key string) string { return "postgres/" + u.Name + "/" + key }

// LoginCertificate is the part of a login that comes from the database instance, and not from Secret Manager.
const LoginCertificate = "certificate"

// LoginValues are the secrets that the add-on LoginsName needs, by name. The file does not declare them.
func (e *Estate) LoginValues() map[string]SecretValue {
	out := map[string]SecretValue{}
	for _, u := range e.Logins() {
		for _, key := range []string{"host", "port", "password", LoginCertificate} {
			out[u.ValueName(key)] = SecretValue{SecretManager: PasswordsPath(e.Name) + "/" + u.Name, Key: key}
		}
	}
	return out
}

// SecretValues are secrets.values and LoginValues together.
func (e *Estate) SecretValues() map[string]SecretValue {
	out := e.LoginValues()
	maps.Copy(out, e.Secrets.Values)
	return out
}

func (s *source) validateLogins(at string, users []DatabaseUser) {
	owners := map[string]string{} // users, by the namespace and name of their Secret
	for i, u := range users {
		list := indexed(at, i) + ".namespaces"
		s.noRepeat(list, u.Namespaces)
		for j, namespace := range u.Namespaces {
			secret := namespace + "/" + u.SecretName()
			switch other := owners[secret]; {
			case len(validation.IsDNS1123Label(namespace)) > 0:
				s.refuse(indexed(list, j), quoted(namespace)+" cannot be a namespace", "Kubernetes refuses the name",
					"write at most 63 lower-case letters, digits and dashes")
			case u.Name != "" && strings.HasSuffix(secret, "-"):
				s.refuse(indexed(list, j), "cannot get the Secret "+quoted(u.SecretName()), "Kubernetes refuses the name",
					"take a user whose name ends with a letter or a digit")
			case other != "" && other != u.Name:
				s.refuse(indexed(list, j), "already gets the Secret "+quoted(u.SecretName())+" of the user "+quoted(other),
					"an underscore becomes a dash in a Secret's name", "give the namespace only one of the two users")
			}
			owners[secret] = u.Name
		}
	}
}
