// Package secretref fills declared secrets into patches, chart values and manifests. It also reports what such
// files have instead of a reference: passwords in the clear, undeclared variables, templates and values encrypted
// with SOPS.
package secretref

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	kubernetes "sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// Kind is what a file is for.
type Kind int

// The kinds of files.
const (
	Patch Kind = iota
	Values
	Manifest
)

// variable matches ${NAME}. Its groups are a second $ that escapes it, the name, and what a shell allows after the
// name, such as a default.
var variable = regexp.MustCompile(`(\$?)\$\{([A-Za-z_]\w*)([^\w{}][^{}\n]*)?\}`)

// fallback matches a default as Flux writes it, such as :=x. bastide accepts and ignores it, because
// a secret without a value is an error.
var fallback = regexp.MustCompile(`^(:?[-=].*)?$`)

// Fill gives the text of a file with the secrets in it, each value on its line. It returns the same bytes if the
// file has no reference. It refuses a file of SOPS, and one that is no YAML because it is a template.
func Fill(e *estate.Estate, kind Kind, file string, data []byte) ([]byte, error) {
	return (&filler{secrets: e.Secrets, from: origin{name: file}}).text(kind, data)
}

// FillInline is Fill for the values that the estate file itself has for an add-on.
func FillInline(e *estate.Estate, addOn string, data []byte) ([]byte, error) {
	return (&filler{secrets: e.Secrets, from: inlineValues(addOn)}).text(Values, data)
}

// filler puts secrets into one text, and records each reference that it meets.
type filler struct {
	secrets estate.Secrets
	from    origin
	uses    []Use
}

// text returns a text with the secrets filled in, as Fill describes.
func (f *filler) text(kind Kind, data []byte) ([]byte, error) {
	text := textOf(kind, data)
	refers := f.refers(string(text))
	foreign := bytes.Contains(text, []byte(sopsValue)) || templateLine(text) > 0 || mayBeUnrendered(f.from, text)
	if !refers && !foreign {
		return data, nil
	}
	documents, err := parse(kind, text)
	refusal := cmp.Or(refuseSOPS(f.from, documents), refuseTemplate(f.from, text, documents, err),
		refuseUnrendered(f.from, documents))
	if refusal != nil {
		return nil, refusal
	}
	if !refers {
		return data, nil // the code that parses the file reports its other mistakes
	}
	if err != nil {
		return nil, outcome.Refuse(f.from.name+" cannot be read", err.Error(), input.Hint(err))
	}
	if changed, err := f.documents(kind, documents); err != nil || !changed {
		return data, err
	}
	return input.Encode(documents), nil
}

// refers says whether a text names a declared secret.
func (f *filler) refers(text string) bool {
	return len(f.secrets.Values) > 0 &&
		slices.ContainsFunc(variable.FindAllStringSubmatch(text, -1), func(m []string) bool {
			_, declared := f.secrets.Values[m[2]]
			return declared
		})
}

func (f *filler) documents(kind Kind, documents []*yaml.Node) (changed bool, err error) {
	walk(documents, func(s scalar) {
		if err != nil || !f.refers(s.Value) {
			return
		}
		var text string
		if text, err = f.fillScalar(kind, s); err == nil {
			s.Value = text
			s.Tag = "!!str"
			s.Style = yaml.DoubleQuotedStyle
			changed = true
		}
	})
	return changed, err
}

// fillScalar returns one key or value with its references replaced by secrets, or by stand-ins for those that were not
// read. It refuses a reference that is in a key or a name, or that would transform the secret.
func (f *filler) fillScalar(kind Kind, s scalar) (text string, err error) {
	if kind == Patch && s.isManifest() {
		return f.manifest(s)
	}
	inJSON := strings.ContainsAny(s.Value[:1], "{[") && json.Valid([]byte(s.Value)) // such as .dockerconfigjson
	before := len(f.uses)
	text = variable.ReplaceAllStringFunc(s.Value, func(found string) string {
		m := variable.FindStringSubmatch(found)
		declared, is := f.secrets.Values[m[2]]
		switch {
		case !is:
			return found
		case m[1] != "":
			return found[1:]
		case !fallback.MatchString(m[3]):
			err = outcome.Refuse(f.at(s)+" changes the secret "+m[2], "bastide fills in whole values only",
				"write ${"+m[2]+"}, and declare a second secret for another form of it")
		case s.isKey || s.names(kind):
			err = outcome.Refuse(f.at(s)+" has the secret "+m[2]+" in a key or a name", "plans show keys, kinds and names",
				"write that text itself")
		}
		use := Use{Name: m[2], StandIn: cmp.Or(declared.Example, standIn(m[2], shapeOf(kind, s, found)))}
		f.uses = append(f.uses, use)
		value := use.StandIn
		if read, known := valueOf(f.secrets, use.Name); known {
			value = read
		}
		if inJSON {
			quoted, _ := json.Marshal(value) // a string always has a JSON form
			return string(quoted[1 : len(quoted)-1])
		}
		return value
	})
	_, wrong := base64.StdEncoding.DecodeString(text)
	if err == nil && wrong != nil && kind == Manifest && s.isSecretData() && len(f.uses) > before {
		err = outcome.Refuse(f.at(s)+": the secret "+f.uses[before].Name+" is not base64", "the data of a Secret has to be",
			"write stringData in place of data: Kubernetes then encodes it")
	}
	return text, err
}

// manifest fills secrets into an inline manifest of a patch. It parses the manifest and writes it again, so that no
// secret can break its YAML.
func (f *filler) manifest(s scalar) (string, error) {
	documents, err := s.documents()
	if err != nil {
		return "", outcome.Refuse(f.at(s)+" has an inline manifest that cannot be read", err.Error(), input.Hint(err))
	}
	if changed, err := f.documents(Manifest, documents); err != nil || !changed {
		return s.Value, err
	}
	texts := make([]string, len(documents))
	for i, d := range documents {
		value, unread := input.JSON(d)
		text, err := kubernetes.Marshal(value) // Talos would take flow style for JSON
		if errors.Join(unread, err) != nil {
			return "", outcome.Refuse(f.at(s)+" has an inline manifest that Kubernetes cannot read", "", "correct it")
		}
		texts[i] = string(text)
	}
	return strings.Join(texts, "---\n"), nil
}

func (f *filler) at(s scalar) string { return f.from.at(s.Line) }

// origin says where a text is written: in a file of its own, or as the values of an add-on in the estate file.
type origin struct {
	name   string // for messages; the path, if the text is a file
	inline bool   // the text is in the estate file or was built, so its own line numbers mean nothing to the user
}

func inlineValues(addOn string) origin { return origin{name: "the values of " + addOn, inline: true} }

// at names a line of the text for a message.
func (o origin) at(line int) string {
	if o.inline {
		return o.name
	}
	return fmt.Sprintf("%s:%d", o.name, line)
}

func valueOf(s estate.Secrets, name string) (value string, known bool) {
	if s.Read == nil {
		return "", false
	}
	return s.Read(name)
}
