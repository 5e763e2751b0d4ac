package secretref

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// Check reads the patches, values and manifests of an estate. It warns of text that would reach the cluster as it
// is written, although the user probably did not mean that, and of secrets that nothing uses. The error joins all
// refusals that Fill would give. Neither warnings nor errors quote a value.
func Check(e *estate.Estate) (warnings estate.Problems, err error) {
	used, seen := map[string]bool{}, map[string]bool{}
	for _, name := range e.Maintenance.Variables() {
		used[name] = true
	}
	err = refuseKustomizations(e)
	warnings = generatorWarnings(e)
	for _, s := range sources(e) {
		if seen[s.from.name] {
			continue
		}
		seen[s.from.name] = true
		f := filler{secrets: e.Secrets, from: s.from}
		if _, refusal := f.text(s.kind, s.data); refusal != nil {
			err = errors.Join(err, refusal)
			continue
		}
		for _, u := range f.uses {
			used[u.Name] = true
		}
		warnings = append(warnings, suspicions(e.Secrets, s)...)
	}
	for _, name := range slices.Sorted(maps.Keys(e.Secrets.Values)) {
		if !used[name] && err == nil {
			warnings = append(warnings, estate.Problem{Path: "secrets.values." + name, What: "is not used",
				Why:  "no patch, chart value or manifest has ${" + name + "}",
				Hint: "write it where the secret belongs, or remove it here"})
		}
	}
	return warnings, err
}

// suspicion is a kind of warning. A file gets at most one warning of each kind, which lists the places.
type suspicion struct{ what, why, hint string }

// storeAndRefer ends the advice that moves a value out of a file and into the estate's secrets.
var storeAndRefer = fmt.Sprintf("`%s`, write ${NAME} here, and declare `NAME: {}` in secrets.values",
	advice.Bastide("secrets", "set", advice.Env, "NAME"))

var (
	inTheClear = suspicion{"has a password in the clear", "everyone who can read the file has it",
		"store it with " + storeAndRefer}
	undeclared = suspicion{"has a variable that bastide does not fill in", "it becomes the value as it is written",
		"for a secret, declare its name in secrets.values; otherwise write the value itself"}
	withoutBraces = suspicion{"names a secret without braces", "it becomes the value as it is written", "write ${NAME}"}
	foreignSecret = suspicion{"refers to a secret of another tool",
		"bastide asks neither 1Password nor a vault, so the address becomes the value",
		"pipe the secret into " + storeAndRefer}
	template = suspicion{"looks like a template",
		"bastide renders none, so its marks become values or are ignored as comments",
		"name the file that your tool renders from it; " + declare}
)

// mostPlaces is how many places a warning names.
const mostPlaces = 5

// suspicions returns the warnings for one text, including its inline manifests.
func suspicions(secrets estate.Secrets, s source) estate.Problems {
	text := textOf(s.kind, s.data)
	documents, _ := parse(s.kind, text) // the code that parses the file reports its mistakes
	found := newFindings()
	note := found.note
	var look func(Kind, []*yaml.Node)
	look = func(kind Kind, documents []*yaml.Node) {
		walk(documents, func(v scalar) {
			if s.from.isGoTemplate() && strings.Contains(v.Value, "{{") {
				note(template, v.Node, v.place())
			}
			if kind != Patch || !v.isManifest() {
				suspect(secrets, kind, v, note)
			} else if inner, err := v.documents(); err == nil {
				look(Manifest, inner)
			}
		})
	}
	look(s.kind, documents)
	if at := commentedStatement.FindIndex(text); at != nil && s.kind == Patch {
		note(template, &yaml.Node{Line: 1 + bytes.Count(text[:at[0]], []byte("\n")), Column: 1}, "a comment")
	}
	return found.warnings(s.from)
}

// findings collects the suspicious places of one text.
type findings struct {
	first  map[suspicion]*yaml.Node
	places map[suspicion][]string
}

func newFindings() findings { return findings{map[suspicion]*yaml.Node{}, map[suspicion][]string{}} }

func (f findings) note(kind suspicion, n *yaml.Node, place string) {
	if f.first[kind] == nil {
		f.first[kind] = n
	}
	if !slices.Contains(f.places[kind], place) {
		f.places[kind] = append(f.places[kind], place)
	}
}

// warnings returns one warning for each kind that was found.
func (f findings) warnings(from origin) estate.Problems {
	var out estate.Problems
	for _, kind := range []suspicion{inTheClear, undeclared, withoutBraces, foreignSecret, template} {
		n, all := f.first[kind], f.places[kind]
		if n == nil {
			continue
		}
		p := estate.Problem{File: from.name, Line: n.Line, Column: n.Column,
			What: kind.what + " (" + words.FirstFew(all, mostPlaces) + ")", Why: kind.why, Hint: kind.hint}
		if from.inline {
			p = estate.Problem{Path: from.name, What: p.What, Why: p.Why, Hint: p.Hint}
		}
		out = append(out, p)
	}
	return out
}

var (
	commentedStatement = regexp.MustCompile(`(?m)^[ \t]*#[ \t]*(` + statement.String() + `)[ \t]*$`)
	otherTool          = regexp.MustCompile(`(^|[=\s])(op://|ref\+\w+://)|<path:[^>]+#[^>]+>`)
	bareVariable       = regexp.MustCompile(`(?:^|=)\$([A-Za-z_]\w*)$`)
	terraform          = regexp.MustCompile(`\$\{\s*(var|local|each|module|data)\.[\w.]+\s*\}`)
	helm               = regexp.MustCompile(`\{\{.*\.(Values|Release|Chart)\.`)
	jinja              = regexp.MustCompile(`^\{\{\s*[A-Za-z_][\w.]*\s*(\|[^}]*)?\}\}$`)
)

// suspect calls note for each kind of warning that one key or value deserves.
func suspect(secrets estate.Secrets, kind Kind, s scalar, note func(suspicion, *yaml.Node, string)) {
	if s.kind() == "CustomResourceDefinition" || s.kind() == "SopsSecret" {
		return
	}
	if !s.isKey && isPassword(kind, s) {
		note(inTheClear, s.Node, s.place())
	}
	suspectReferences(secrets, kind, s, note)
	if isTemplate(kind, s) {
		note(template, s.Node, s.place())
	}
}

// suspectReferences calls note for each reference in a key or a value that nothing fills in.
func suspectReferences(secrets estate.Secrets, kind Kind, s scalar, note func(suspicion, *yaml.Node, string)) {
	if otherTool.MatchString(s.Value) && !s.isProgram() {
		note(foreignSecret, s.Node, s.place())
	}
	if m := bareVariable.FindStringSubmatch(s.Value); m != nil {
		if _, declared := secrets.Values[m[1]]; declared && !s.isProgram() {
			note(withoutBraces, s.Node, "$"+m[1])
		}
	}
	for line := range strings.Lines(s.Value) {
		if !strings.Contains(line, "${") ||
			(s.isProgram() && (kind != Patch || s.under("pod", "pods") || strings.HasPrefix(s.Value, "#!"))) {
			continue
		}
		for _, m := range variable.FindAllStringSubmatch(line, -1) {
			if _, declared := secrets.Values[m[2]]; !declared && m[1] == "" && !strings.HasPrefix(m[2], "__") &&
				!terraform.MatchString(m[0]) {
				note(undeclared, s.Node, "${"+m[2]+"}")
			}
		}
	}
}

// place names a value by its keys.
func (s scalar) place() string {
	if s.isKey {
		return "a key"
	}
	return strings.Join(s.keys[max(0, len(s.keys)-3):], ".")
}

// isProgram says whether a text is for a program that has variables and templates of its own: a command, a
// script, or a whole file such as a dashboard.
func (s scalar) isProgram() bool {
	return s.under("command", "args", "script") || strings.Contains(strings.TrimSpace(s.Value), "\n") ||
		strings.HasSuffix(s.key(), ".json")
}

// isTemplate reports whether a value is probably a template that nobody has rendered. It is cautious, because
// Prometheus, Argo CD and many charts have {{ }} in their values on purpose.
func isTemplate(kind Kind, s scalar) bool {
	switch {
	case s.hasTemplateAsPassword():
		return true
	case !strings.Contains(s.Value, "{") || s.isProgram():
		return false
	case terraform.MatchString(s.Value):
		return true
	case kind == Patch:
		return strings.Contains(s.Value, "{{") || statement.MatchString(s.Value)
	case kind == Values:
		return helmfileCall.MatchString(s.Value) || (jinja.MatchString(s.Value) && secretKey(s.key()))
	}
	if s.nested { // as in a policy that generates objects
		return false
	}
	// Only kinds of Kubernetes itself are known to have no templates.
	if (s.isCustomResource() && !s.names(kind)) || s.under("annotations") {
		return false
	}
	return (s.kind() != "ConfigMap" && (helm.MatchString(s.Value) || jinja.MatchString(s.Value))) ||
		(strings.Contains(s.Value, "{{") && (s.names(kind) || s.key() == "image"))
}
