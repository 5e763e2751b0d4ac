package estate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome/advice"
)

// SecretName is the form of the name in ${NAME}.
var SecretName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`)

// InSecretManager says whether a declared secret is in Secret Manager.
func (s Secrets) InSecretManager() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.Values)), func(v SecretValue) bool {
		return v.SecretManager != ""
	})
}

// Reading returns a copy of the estate whose references get their values from read.
func (e Estate) Reading(read func(name string) (value string, known bool)) *Estate {
	e.Secrets.Read = read
	return &e
}

// holdsSecret refuses a value that stands where a secret should only be declared, and says whether it did. The
// message does not quote the value, which is probably the secret.
func (s *source) holdsSecret(n *yaml.Node, path string) bool {
	if n.Kind == yaml.MappingNode || isNull(n) {
		return false
	}
	s.refuseAt(mark{n.Line, n.Column}, path, "has a value", "the file only declares secrets, because everyone can read it",
		fmt.Sprintf("write {} here, and store the value with `%s`",
			advice.Bastide("secrets", "set", advice.Env, "NAME")))
	return true
}

// unfilled is a ${NAME} in a field of the estate file.
type unfilled struct{ path, name string }

var variable = regexp.MustCompile(`\$\{(\w+)\}`)

// noteVariables records each ${NAME} in the text of a field, so that validateSecretValues can refuse those that
// name a secret.
func (s *source) noteVariables(text, path string) {
	for _, m := range variable.FindAllStringSubmatch(text, -1) {
		s.unfilled = append(s.unfilled, unfilled{path, m[1]})
	}
}

func (s *source) validateSecretValues(values map[string]SecretValue) {
	for _, u := range s.unfilled {
		if _, declared := values[u.name]; declared && !takesSecret(u.path) {
			s.refuse(u.path, "refers to the secret "+u.name,
				"only patches, chart values and manifests get secrets; here the text would stay as it is",
				"move the setting into a patch, or write the value itself")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		v := values[name]
		path := keyed("secrets.values", name)
		if !SecretName.MatchString(name) {
			s.refuse(path, "cannot be the name of a secret", "a name has letters, digits and underscores, and no digit first",
				"write a name like REGISTRY_TOKEN")
		}
		if v.Key != "" && v.SecretManager == "" {
			s.refuse(path+".key", "needs secretManager", "only a secret in Secret Manager has keys",
				"name that secret, or remove the key")
		}
		wrong := func(part string) bool { return !secretPart.MatchString(part) }
		if v.SecretManager != "" && slices.ContainsFunc(strings.Split(strings.TrimPrefix(v.SecretManager, "/"), "/"), wrong) {
			s.refuse(path+".secretManager", "cannot be a secret's name",
				"folders and name are "+secretLetters+", with one slash between",
				"write a value like app/smtp")
		}
	}
}
