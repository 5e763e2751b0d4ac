package config

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/mask"
	"bastide/internal/secretref"
)

// filled is what the references of patches were replaced with.
type filled struct {
	values []string       // the secrets themselves
	unread secretref.Uses // the references that this run could not read, which got stand-ins
}

// filledIn collects the secrets that the patches refer to. Call it before the patches are read: a secret can become
// known at any time, and a patch that still has a stand-in must not count as complete.
func filledIn(e *estate.Estate) filled {
	uses := secretref.InPatches(e)
	return filled{uses.Values(e), uses.Unread(e)}
}

// Sendable refuses a configuration that has a stand-in for a secret.
func (c Rendered) Sendable() error {
	if len(c.filled.unread) == 0 {
		return nil
	}
	return outcome.Refuse(c.Node+" was not configured",
		"its patches need secrets that this run has not read: "+strings.Join(c.filled.unread.Names(), ", "),
		advice.Run(advice.Bastide("plan", advice.Env), "says how to get them"))
}

func fieldsOf(docs []*yaml.Node) []mask.Field {
	var out []mask.Field
	for _, d := range docs {
		out = append(out, mask.Fields(cmp.Or(mask.Lookup(d, "kind"), mainKind), d)...)
	}
	return out
}

// withNodeSecrets puts the node's own values into the fields that have a stand-in, so that all else can be compared.
// It also returns these values.
func (c Rendered) withNodeSecrets(want, have []byte) (text []byte, taken []string) {
	if len(c.filled.unread) == 0 {
		return want, nil
	}
	var standIns []string
	for _, u := range c.filled.unread {
		standIns = append(standIns, u.StandIn)
		if plain, err := base64.StdEncoding.DecodeString(u.StandIn); err == nil { // a document of Talos 1.14 has it decoded
			standIns = append(standIns, string(plain))
		}
	}
	there := map[string]string{}
	for _, f := range fieldsOf(documentsOf(have)) {
		there[f.Place] = f.Was
	}
	docs := documentsOf(want)
	for _, f := range fieldsOf(docs) {
		if value, has := there[f.Place]; has && containsSecret(f.Was, standIns) {
			f.Node.Value = value
			f.Node.Style = yaml.DoubleQuotedStyle
			taken = append(taken, value)
		}
	}
	if text, err := mask.Encode(docs); err == nil {
		return text, taken
	}
	return want, nil // then the node differs
}

// containsSecret says whether a text has one of the secrets, in any case of letters.
func containsSecret(text string, secrets []string) bool {
	return slices.ContainsFunc(secrets, func(s string) bool {
		return s != "" && strings.Contains(strings.ToLower(text), strings.ToLower(s))
	})
}

// heldBy says whether a node differs from the configuration only where that has stand-ins.
func (c Rendered) heldBy(have []byte) bool {
	if len(c.filled.unread) == 0 {
		return false
	}
	want, err := c.keepIn(c.bytes, have)
	if err != nil {
		return false
	}
	wanted, err := Digest(want)
	held, unread := Digest(have)
	return err == nil && unread == nil && wanted == held
}

// Filled are the secrets in the configuration of a node that has another one now, for Compare.
func (c Rendered) Filled(have []byte) []string {
	_, taken := c.withNodeSecrets(c.bytes, have)
	return slices.Concat(c.filled.values, taken)
}

// hiding returns rules that also hide each field with one of the secrets. It hides the field by its path, because the
// node's present configuration has the secret's old value there.
func hiding(rules mask.Rules, secrets []string, docs []*yaml.Node) mask.Rules {
	for _, f := range fieldsOf(docs) {
		if containsSecret(f.Was, secrets) {
			rules = rules.Except(f.Path())
		}
	}
	return rules
}

// RefersToSecrets reports whether any patch refers to a secret. The renderer may be nil.
func (r *Renderer) RefersToSecrets() bool {
	return r != nil && len(r.files.filled.values)+len(r.files.filled.unread) > 0
}

// SecretsOn returns the hidden values in the configurations that a node has. They include the fields in which a patch
// refers to a secret, because the node may have an older value there, or one that this run could not read.
func (r *Renderer) SecretsOn(node string, have ...[]byte) mask.Secrets {
	if r == nil {
		return SecretsIn(have...)
	}

	references := slices.Clone(r.files.filled.values)
	for _, u := range r.files.filled.unread {
		references = append(references, u.StandIn)
	}

	wanted, _ := r.Last(node) // it has the fields in the node's form; without it, the patches have to do
	docs := documentsOf(wanted.bytes)
	for _, patch := range r.files.patches {
		docs = append(docs, documentsOf(patch)...)
	}

	return hiddenBy(hiding(harmless, references, docs), have)
}
