package estate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// Load reads an estate from a directory with estate.yaml, or from that file, and checks
// the files that it names. The error is Problems, with everything that is wrong.
func Load(path string) (*Estate, error) {
	e, _, err := LoadFor(path, Everything)
	return e, err
}

func read(path string) (file string, data []byte, err error) {
	if path == "" { // a variable that was not set
		return "", nil, Problems{{File: `""`, What: "the environment is missing", Why: "an empty name does not mean the current directory",
			Hint: "name the directory that holds " + FileName}}
	}
	file = FileOf(path)
	if data, err = input.ReadFile(file, maxFileSize); err != nil {
		return "", nil, unreadable(file, err)
	}
	return file, data, nil
}

// FileOf is the estate file in a folder: estate.yaml, or else estate.yml. Any other path is the file itself.
func FileOf(path string) string {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return path
	}
	for _, name := range []string{FileName, "estate.yml"} {
		if _, err := os.Lstat(filepath.Join(path, name)); err == nil {
			return filepath.Join(path, name)
		}
	}
	return filepath.Join(path, FileName)
}

func unreadable(file string, err error) Problems {
	p := Problem{File: file, What: "cannot be read as an estate file", Why: withoutPath(err),
		Hint: "name the file, or the directory that holds " + FileName, cause: err}
	if errors.Is(err, fs.ErrNotExist) {
		p.What, p.Why = "there is no estate file here", "bastide has no current environment"
	}
	if errors.As(err, new(*input.TooLargeError)) {
		p.Line, p.Column = 1, 1
		p.What, p.Why = fmt.Sprintf("is larger than %d KiB", maxFileSize>>10), "an estate file is a few hundred lines"
		p.Hint = "keep other data in separate files and name them here"
	}
	return Problems{p}
}

// Parse reads an estate from text. Of the files that the estate names, it reads only its bases. The
// error is Problems.
func Parse(name string, data []byte) (*Estate, error) {
	e, s := parse(name, data)
	if err := s.problems.inFileOrder().orNil(); err != nil {
		return nil, err
	}
	return e, nil
}

// Validate checks an estate that does not come from text.
func Validate(e *Estate) error {
	s := newSource("")
	s.validate(e)
	return s.problems.orNil()
}

// parse returns nil for a text of another version, because other problems would mean
// nothing then.
func parse(name string, data []byte) (*Estate, *source) {
	s := newSource(name)
	root := s.tree(data)
	if root == nil {
		return nil, s
	}
	s.digest = digestOf(root)
	e := &Estate{}
	s.decodeInto(root, reflect.ValueOf(e).Elem(), "")
	defaultBackup(e)
	Default(e)
	defaultSafeguards(s, e)
	s.validate(e)
	validateTakenNames(s, e)
	return e, s
}

// sniff checks apiVersion and kind before anything else.
func (s *source) sniff(root *yaml.Node) bool {
	for _, want := range []struct{ key, value string }{{"apiVersion", APIVersion}, {"kind", Kind}} {
		switch value := valueAt(root, want.key); {
		case value == nil:
			s.refuseAt(mark{root.Line, root.Column}, want.key, "is missing",
				"without it the version of the file is unknown", "add "+want.key+": "+want.value+lookalike(root, want.key))
		case value.Kind != yaml.ScalarNode || !strings.EqualFold(value.Value, want.value):
			s.refuseAt(mark{value.Line, value.Column}, want.key, "is "+describe(value), "this bastide reads only "+want.value,
				"write "+want.key+": "+want.value+", or use the bastide that this file was written for")
		}
	}
	return len(s.problems) == 0
}

// lookalike points to a key that was probably meant to be the wanted one.
func lookalike(root *yaml.Node, wanted string) string {
	for i := 0; i < len(root.Content); i += 2 {
		if key := root.Content[i]; Nearest(key.Value, []string{wanted}) != "" {
			return fmt.Sprintf(" (line %d says %s)", key.Line%linesPerFile, brief(key.Value))
		}
	}
	return ""
}
