package estate

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/estate/kustomize"
	"bastide/internal/input"
)

const (
	maxNamedFile = 1 << 20 // bytes; a patch or policy is a few KiB
	maxManifest  = kustomize.LargestFile
)

// Path is the path of a file named in the estate. Relative paths start at the directory of
// the estate file, ~ is the user's home directory.
func (e *Estate) Path(name string) string {
	if rest, ok := strings.CutPrefix(name, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, rest)
		}
	}
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(e.Dir, name)
}

// RelativeFiles lists the files that the estate names by relative paths.
func (e *Estate) RelativeFiles() []string {
	var out []string
	for _, f := range e.namedFiles() {
		if f.chart {
			out = append(out, e.FilesOf(f.file)...)
		} else {
			out = append(out, f.file)
		}
	}
	out = append(out, e.kustomizationFiles()...)
	for _, entry := range e.SSHKeys() {
		if !IsInlineSSHKey(entry) && !filepath.IsAbs(entry) && !strings.HasPrefix(entry, "~/") {
			out = append(out, entry)
		}
	}
	return out
}

// FilesOf lists the files of a folder, as relative paths. A file is its own list.
func (e *Estate) FilesOf(name string) []string {
	var out []string
	_ = filepath.WalkDir(e.Path(name), func(path string, entry fs.DirEntry, err error) error {
		if below, relative := filepath.Rel(e.Path(name), path); err == nil && relative == nil && !entry.IsDir() {
			out = append(out, filepath.Join(name, below))
		}
		return nil // a file that cannot be read is an error where it is used
	})
	return out
}

// checkFiles expands folders and patterns, and reads each file that the estate names. It sets the SSH keys
// and the values of built-in add-ons.
func (s *source) checkFiles(e *Estate) {
	for _, f := range append(s.expandFiles(e), e.singleFiles()...) {
		if info, err := os.Stat(e.Path(f.file)); f.chart && err == nil && info.IsDir() {
			f.file = filepath.Join(f.file, "Chart.yaml")
		}
		switch data, ok := s.readNamed(e, f); {
		case !ok:
		case f.patch:
			e.patched.note(f.file, data)
		case f.judge != nil:
			s.checkObject(f, data)
		case f.authorities:
			e.Edge.ACME.Authorities = s.readAuthorities(f, data)
		case f.builtIn != "":
			e.addFileValues(f.builtIn, s.readValues(f, data))
		}
	}
	keepAPIAccessNarrow(s, e)
	checkKustomizations(s, e)
	s.checkAuditAuthority(e)
	e.Admin.PublicKeys = nil
	for i, entry := range e.Admin.SSHKeys {
		line, ok := s.sshKeyLine(e, namedFile{path: indexed("admin.sshKeys", i), file: entry})
		if ok && !slices.Contains(e.Admin.PublicKeys, line) {
			e.Admin.PublicKeys = append(e.Admin.PublicKeys, line)
		}
	}
	s.readPeopleKeys(e)
}

// readNamed reads a named file. It records errors.
func (s *source) readNamed(e *Estate, f namedFile) ([]byte, bool) {
	if s.silenced(f.path) {
		return nil, false
	}
	limit := max(f.limit, maxNamedFile)
	data, err := input.ReadFile(e.Path(f.file), limit)
	what, why, hint := "", "", "check the path; it starts at the directory of this file"
	if strings.HasPrefix(f.file, "~") || filepath.IsAbs(f.file) {
		hint = "check the path; it leads to " + e.Path(f.file)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		what, why = fmt.Sprintf("there is no file %s", brief(f.file)), "bastide needs every file that is named here"
	case errors.As(err, new(*input.TooLargeError)):
		what, why = fmt.Sprintf("%s is larger than %d MiB", brief(f.file), limit>>20), "it has to stay small"
		if f.patch {
			why, hint = "a patch is part of each node's configuration", "move its inline manifests to files in addons.manifests"
		} else if f.limit > 0 && !f.chart {
			hint = "split it into several files"
		}
	case err != nil:
		what, why = fmt.Sprintf("cannot read %s", brief(f.file)), withoutPath(err)
	case !f.values && !f.chart && input.IsBlank(data), f.chart && len(data) == 0:
		what, why, hint = brief(f.file)+" is empty", "it would change nothing", "fill the file, or remove it from here"
	default:
		if f.values && strings.TrimSpace(string(data)) == "" { // Helm takes it, but it is what a failed command leaves
			e.passedOver = append(e.passedOver,
				newWarning(about(f.path, f.file), brief(f.file)+" is empty", "the chart gets its defaults",
					"fill the file; if it is meant to be empty, write a comment into it"))
		}
		return data, true
	}
	s.refuse(f.path, what, why, hint)
	return nil, false
}

// withoutPath is a file error's reason without its path, which the message already has.
func withoutPath(err error) string {
	if pe := new(fs.PathError); errors.As(err, &pe) {
		return pe.Err.Error()
	}
	return err.Error()
}

// checkObject checks an audit policy or the configuration of an admission plug-in as the
// API server would. Errors contain nothing of the file, because it may be another one,
// with secrets.
func (s *source) checkObject(f namedFile, data []byte) {
	docs, err := input.Documents(data)
	var value any
	if err == nil && len(docs) == 1 {
		value, err = input.JSON(docs[0])
	}
	if err != nil {
		s.refuse(f.path, brief(f.file)+" is not valid YAML", err.Error(), input.Hint(err))
		return
	}
	object, is := value.(map[string]any)
	if !is {
		s.refuse(f.path, brief(f.file)+" is not one YAML mapping", "the API server would not start", "write only the object that belongs here")
		return
	}
	if fault := f.judge(object); fault != nil {
		where := brief(f.file)
		if fault.Path != "" {
			where += ": " + fault.Path
		}
		s.refuse(f.path, where+" "+fault.What, fault.Why, "correct the file")
	}
}

// sshKeyLine returns the public key in an entry of admin.sshKeys, or in the file that it
// names.
func (s *source) sshKeyLine(e *Estate, f namedFile) (string, bool) {
	if s.silenced(f.path) {
		return "", false
	}
	if IsInlineSSHKey(f.file) {
		line, what, _ := publicKey([]byte(f.file))
		return line, what == ""
	}
	data, ok := s.readNamed(e, f)
	if !ok {
		return "", false
	}
	if text, err := input.Text(data); err == nil { // otherwise its comment has another encoding, or it is no key
		data = text
	}
	if secretText.Match(data) {
		s.refuse(f.path, brief(f.file)+" holds a PRIVATE KEY", "bastide needs only the public key", "name the file that ends in .pub")
		return "", false
	}
	line, what, why := publicKey(data)
	if what != "" {
		s.refuse(f.path, brief(f.file)+" "+what, why, "name the .pub file of one key")
		return "", false
	}
	return line, true
}
