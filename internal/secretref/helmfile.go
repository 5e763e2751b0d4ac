package secretref

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// helmfileCall matches a call of a function that helmfile has and Helm lacks, so that no chart can render it.
var helmfileCall = regexp.MustCompile(
	`\{\{(?:[^}\n]*[(|])?-?\s*` +
		`((env|exec)\s+[^\s}|]|(requiredEnv|envExec|readFile|fetchSecretValue|expandSecretRefs)\s)`)

// isGoTemplate reports whether the name of a file says that another tool renders it before it is used.
func (o origin) isGoTemplate() bool { return !o.inline && strings.HasSuffix(o.name, ".gotmpl") }

// mayBeUnrendered reports whether refuseUnrendered can find anything in a text.
func mayBeUnrendered(from origin, text []byte) bool {
	return bytes.Contains(text, []byte("{{")) && (from.isGoTemplate() || helmfileCall.Match(text))
}

// refuseUnrendered refuses a template in place of a password if it is certain that nothing renders it. Other templates
// get a warning, because some charts render their values.
func refuseUnrendered(from origin, documents []*yaml.Node) (err error) {
	walk(documents, func(s scalar) {
		if err == nil && s.hasTemplateAsPassword() && (from.isGoTemplate() || helmfileCall.MatchString(s.Value)) {
			err = outcome.Refuse(from.at(s.Line)+" has a template in place of a secret ("+s.place()+")",
				"bastide does not render helmfile's templates, so the template's own text would become the secret",
				"store the secret with "+storeAndRefer)
		}
	})
	return err
}

// templateInLogin matches an address whose password is a template.
var templateInLogin = regexp.MustCompile(`://[^/:@]*:[^/@]*\{\{.*\}\}[^/@]*@`)

// hasTemplateAsPassword reports whether a value has {{ where a secret belongs. It passes over custom resources, such as
// an ExternalSecret, because their operators render templates.
func (s scalar) hasTemplateAsPassword() bool {
	if s.isKey || !strings.Contains(s.Value, "{{") || s.isCustomResource() || (s.nested && s.kind() != "Secret") {
		return false
	}

	key := s.key()
	if m := assignment.FindStringSubmatch(s.Value); m != nil {
		key = m[1]
	} else if key == "value" { // a variable of a container
		key = mask.Lookup(s.parent, "name")
	}
	return (secretKey(key) && !slices.ContainsFunc(s.keys, namesOne.MatchString)) ||
		(templateInLogin.MatchString(s.Value) && !s.isProgram())
}

// isCustomResource reports whether a value is in an object whose kind does not come with Kubernetes.
func (s scalar) isCustomResource() bool {
	group, _, grouped := strings.Cut(s.field("apiVersion"), "/")
	return grouped && strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io")
}
