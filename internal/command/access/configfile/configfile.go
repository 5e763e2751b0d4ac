// Package configfile merges an estate's credentials into a kubeconfig or a talosconfig, and keeps all other entries.
package configfile

import (
	"bytes"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/atomicfile"
	"bastide/internal/outcome"
)

// Merged is a file with the estate's context as the current one.
type Merged struct {
	Text    []byte
	Context string
	Others  int // contexts that the file had, and keeps
}

// Merge adds the only context of own to an existing file. It fails if that is of another kind.
type Merge func(existing, own []byte) (Merged, error)

// Absolute returns the absolute path of a file. It refuses a list of files, such as KUBECONFIG can contain.
func Absolute(path string) (string, error) {
	const separator = string(filepath.ListSeparator)
	_, err := os.Stat(path)
	isList := strings.Contains(path, separator+"/") || strings.Contains(path, separator+"~/")
	if isList && err != nil {
		return "", outcome.Refuse("nothing was written", path+" is a list of files", "name one of them with --out")
	}
	return filepath.Abs(path)
}

// Write creates a file that only its owner may read, or merges into one. It follows a symbolic link.
func Write(path string, own []byte, merge Merge) (Merged, error) {
	const another = "name another file with --out"
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}

	merged := Merged{Text: own}
	existing, err := readRegular(path)
	if len(bytes.TrimSpace(existing)) > 0 && err == nil {
		if isConcatenated(existing) {
			return Merged{}, outcome.Refuse(path+" was not changed",
				"it contains several configurations one after another, and a merge would keep only one",
				another+", or move each configuration into a file of its own")
		}

		merged, err = merge(existing, own)
		if err != nil {
			return merged, outcome.Refuse(path+" was not changed", err.Error(), another+", or repair this one if it is damaged")
		}
	}

	if err == nil {
		err = replace(path, merged.Text)
	}
	if err != nil {
		return merged, outcome.Fail(path+" was not written", err.Error(), another)
	}
	return merged, nil
}

// isConcatenated reports whether YAML repeats a top-level key, in one document or in several.
func isConcatenated(text []byte) bool {
	seen := map[string]bool{}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		if decoder.Decode(&document) != nil { // the end, or an error that the merge reports
			return false
		}
		if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
			continue
		}

		for entry := range slices.Chunk(document.Content[0].Content, 2) {
			key := entry[0].Value
			if seen[key] {
				return true
			}
			seen[key] = true
		}
	}
}

// readRegular returns nothing for a missing file.
func readRegular(path string) ([]byte, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a regular file")
	}
	return os.ReadFile(path)
}

// replace renames a complete file into place, so that neither a kill nor a power cut costs the old entries.
func replace(path string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(path, text, 0o600)
}

// freeSuffix returns the first of "", "-1", "-2" and so on whose names no other cluster has.
func freeSuffix(taken func(suffix string) bool) (suffix string) {
	for n := 1; taken(suffix); n++ {
		suffix = "-" + strconv.Itoa(n)
	}
	return suffix
}

// shareAuthority reports whether two lists in PEM have a certificate in common. During a rotation, a list has two.
func shareAuthority(first, second []byte) bool {
	for a, rest := pem.Decode(first); a != nil; a, rest = pem.Decode(rest) {
		for b, more := pem.Decode(second); b != nil; b, more = pem.Decode(more) {
			if bytes.Equal(a.Bytes, b.Bytes) {
				return true
			}
		}
	}
	return false
}
