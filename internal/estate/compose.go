package estate

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// Limits of the text. A real file stays under 10 KiB and eight levels.
const (
	maxFileSize = 128 << 10 // bytes
	maxDepth    = 24        // lists and mappings inside one another
)

// secretText finds private keys, which must never be in a shared file: age identities and
// PEM keys.
var secretText = regexp.MustCompile(`(?i)AGE-SECRET-KEY-|-----BEGIN [A-Z0-9 ]*PRIVATE KEY`)

// ownPrefix begins the top-level keys that are the user's own, as in Docker Compose: a place for anchors.
const ownPrefix = "x-"

// compose returns the mapping of the only document in the newest of s.files, or nil if it refused something.
func (s *source) compose(data []byte, o input.Options) *yaml.Node {
	first := (len(s.files) - 1) * linesPerFile
	top := mark{first + 1, 1}
	before := len(s.problems)
	if !s.acceptText(data, first) {
		return nil
	}
	o.FewAliases = true // each value can become a problem with a long path
	docs, err := o.Documents(data)
	if wrong := new(input.Error); errors.As(err, &wrong) {
		s.refuseAt(mark{first + max(wrong.Line, 1), max(wrong.Column, 1)}, "", wrong.AfterName(),
			"nothing after this place can be trusted", input.Hint(err))
		return nil
	}
	switch {
	case len(docs) == 0:
		s.refuseAt(top, "", "is empty", "there is nothing to build from", "start from examples/private/estate.yaml")
	case len(docs) > 1:
		s.refuseAt(mark{first + max(docs[1].Line, 1), max(docs[1].Column, 1)}, "", "a second document starts here",
			"one file is one estate", "move it to a file and directory of its own")
	case docs[0].Content[0].Kind != yaml.MappingNode:
		s.refuseAt(top, "", "is not a mapping of keys to values", "an estate file starts with apiVersion and kind",
			"write apiVersion: "+APIVersion+" on the first line")
	default:
		root := docs[0].Content[0]
		deleteKeys(root, func(key string) bool { return strings.HasPrefix(key, ownPrefix) })
		s.checkSyntax(root, first, "", 0)
		if len(s.problems) == before {
			return root
		}
		s.countForms()
	}
	return nil
}

func deleteKeys(mapping *yaml.Node, leaves func(key string) bool) {
	var kept []*yaml.Node
	for pair := range slices.Chunk(mapping.Content, 2) {
		if !leaves(pair[0].Value) {
			kept = append(kept, pair...)
		}
	}
	mapping.Content = kept
}

// acceptText checks the text before the parser does.
func (s *source) acceptText(data []byte, first int) bool {
	if len(data) > maxFileSize {
		s.refuseAt(mark{first + 1, 1}, "", fmt.Sprintf("is larger than %d KiB", maxFileSize>>10),
			"an estate file is a few hundred lines", "keep other data in separate files and name them here")
		return false
	}
	text := input.Whole(data)
	place := secretText.FindIndex(text)
	if place != nil {
		line, column := input.Place(text, place[0])
		s.refuseAt(mark{first + line, column}, "", "there is a PRIVATE KEY here",
			"you commit and share this file, so everybody who can read it has the key",
			"remove it from the file and its history, replace that key, and write only public keys")
	}
	return place == nil
}

// repeatedForm counts the uses of a form of YAML that was refused.
type repeatedForm struct {
	problem int // the index of its first use in source.problems
	uses    int
}

// refuseForm refuses a form of YAML, which is a type tag or "depth". It reports the first place, because a file often
// uses a form everywhere, and counts the others.
func (s *source) refuseForm(form string, m mark, path, what, why, hint string) {
	if s.repeated[form] == nil {
		s.repeated[form] = &repeatedForm{problem: len(s.problems)}
		s.refuseAt(m, path, what, why, hint)
	}
	s.repeated[form].uses++
}

func (s *source) countForms() {
	for _, form := range s.repeated {
		if form.uses > 1 {
			s.problems[form.problem].What += fmt.Sprintf(", the first of %d", form.uses)
		}
	}
}

// checkSyntax refuses type tags and deep nesting. It moves each line by first, the offset of its file.
func (s *source) checkSyntax(n *yaml.Node, first int, path string, depth int) {
	n.Line += first
	here := mark{n.Line, n.Column}
	switch {
	case depth > maxDepth:
		s.refuseForm("depth", here, path, "is nested too deeply",
			fmt.Sprintf("no part of an estate is more than %d levels deep", maxDepth), "flatten it")
		return
	case n.Style&yaml.TaggedStyle == 0:
	case n.Kind == yaml.ScalarNode && n.Tag == "!!str": // it says what quotes say
		n.Style = yaml.DoubleQuotedStyle
	default:
		s.refuseForm(brief(n.Tag), here, path, "has the type tag "+brief(n.Tag), "the key decides the type", "remove the tag")
	}
	for i, child := range n.Content {
		below := indexed(path, i)
		if n.Kind == yaml.MappingNode {
			below = path
			if i%2 == 1 {
				below = keyed(path, n.Content[i-1].Value)
			}
		}
		s.checkSyntax(child, first, below, depth+1)
	}
}
