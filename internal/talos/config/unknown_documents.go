package config

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"go.yaml.in/yaml/v4"

	"bastide/internal/poll/once"
)

// Unknown are the documents of a node whose kinds are newer than Talos's library. bastide cannot compare them, and a
// patch cannot have them, so a node keeps them as they are.
type Unknown struct {
	Kinds []string
	Text  []byte // each document begins with its marker; secret
}

// SplitUnknown takes them out of a node's configuration. A configuration without any keeps its bytes.
func SplitUnknown(text []byte) (known []byte, u Unknown) {
	for _, doc := range documentTexts(text) {
		h := headerOf(doc)
		if isRegistered(h) {
			known = slices.Grow(known, len(text)-len(known))
			known = append(known, doc...)
			continue
		}
		if !beginsDocument(doc) {
			u.Text = append(u.Text, "---\n"...)
		}
		u.Text = append(u.Text, doc...)
		u.Kinds = append(u.Kinds, h.Kind)
	}
	return known, u
}

// After returns a configuration with these documents at its end.
func (u Unknown) After(text []byte) []byte {
	if len(u.Text) == 0 {
		return text
	}
	return slices.Concat(bytes.TrimSuffix(text, []byte("\n")), []byte("\n"), u.Text)
}

// documentTexts cuts a text before each marker. YAML allows none inside of a document, not even in a string.
func documentTexts(text []byte) (docs [][]byte) {
	start, at := 0, 0
	for line := range bytes.Lines(text) {
		if beginsDocument(line) && at > start {
			docs = append(docs, text[start:at])
			start = at
		}
		at += len(line)
	}
	return append(docs, text[start:])
}

func beginsDocument(text []byte) bool {
	rest, is := bytes.CutPrefix(text, []byte("---"))
	return is && (len(rest) == 0 || bytes.ContainsAny(rest[:1], " \t\r\n"))
}

type header struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string `yaml:"kind"`
}

var usualHeader = regexp.MustCompile(`^(?:---\n)?(?:version: v1alpha1|apiVersion: (\w+)\nkind: (\w+))\n`)

// headerOf parses only documents that bastide has not written, because each survey reads those of all nodes.
func headerOf(doc []byte) (h header) {
	if m := usualHeader.FindSubmatch(doc); m != nil {
		return header{string(m[1]), string(m[2])}
	}
	_ = yaml.Unmarshal(doc, &h) // Talos's loader reports what is no document
	return h
}

// isRegistered asks Talos's loader, whose list of kinds is not exported.
var isRegistered = once.PerKey(func(h header) bool {
	if h.Kind == "" {
		return true
	}
	_, err := configloader.NewFromBytes(fmt.Appendf(nil, "{apiVersion: %q, kind: %q}", h.APIVersion, h.Kind))
	return err == nil || !strings.Contains(err.Error(), "not registered")
})
