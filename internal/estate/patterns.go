package estate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/input"
	"bastide/internal/outcome/words"
)

// mostEntries bounds the files and folders that one pattern looks at.
const mostEntries = 20_000

var errTooMany = fmt.Errorf("it has to look at more than %d files", mostEntries)

// expansion is what one entry of a list of files stands for. Its paths start at the estate file.
type expansion struct {
	entry   namedFile
	files   []string
	folders []string // that match, and whose files it does not take
	others  []string // files that it passes over: hidden ones, and those with another ending
}

// expandFiles replaces the folders and patterns in the lists of files by their files, which it returns.
func (s *source) expandFiles(e *Estate) []namedFile {
	var all []namedFile
	var expansions []expansion
	taken := map[string]bool{}
	for _, list := range e.fileLists() {
		listed := map[string]bool{} // a file that the list names itself keeps that place
		for _, name := range list.names {
			listed[filepath.Clean(name)] = true
		}
		var names []string
		for i, name := range list.names {
			entry := list.entry(i)
			x, many := s.expand(e, entry)
			if many {
				expansions = append(expansions, x)
			}
			for _, entry.file = range x.files {
				if many && listed[entry.file] {
					continue
				}
				listed[entry.file] = true
				taken[filepath.Clean(entry.file)] = true
				names = append(names, entry.file)
				if !list.remote(name) {
					all = append(all, entry)
				}
			}
		}
		if !slices.Equal(names, list.names) {
			list.set(names)
		}
	}
	for _, f := range e.singleFiles() {
		taken[filepath.Clean(f.file)] = true
	}
	for _, file := range e.kustomizationFiles() {
		taken[file] = true
	}
	for _, x := range expansions {
		s.checkLeftOut(e, x, taken)
	}
	return all
}

// expand lists the files of an entry. many is false if the entry is one file's name.
func (s *source) expand(e *Estate, entry namedFile) (x expansion, many bool) {
	x = expansion{entry: entry, files: []string{entry.file}}
	if s.silenced(entry.path) || IsAddress(entry.file) {
		return x, false
	}
	m := matcher{e: e, seen: map[string]bool{}}
	name := filepath.Clean(entry.file)
	var err error
	switch info, missing := os.Stat(e.Path(name)); {
	case missing == nil && info.IsDir():
		err = m.match(name, []string{"*"})
	case missing != nil && isPattern(name):
		if filepath.Base(name) == "**" {
			name += "/*"
		}
		err = m.match(".", strings.Split(name, "/"))
		if strings.HasSuffix(name, "**/*") {
			m.folders = nil // it has their files
		}
	default:
		return x, false
	}
	if err != nil {
		s.refuse(entry.path, "cannot list the files of "+brief(entry.file), withoutPath(err), "correct it, or name each file")
		return x, false
	}
	slices.Sort(m.files)
	x.files = slices.Compact(m.files)
	x.folders = m.folders
	x.others = m.others
	return x, true
}

// isPattern says whether a name has a wildcard.
func isPattern(name string) bool { return strings.ContainsAny(name, "*?[") }

// isYAML says whether a file has one of the endings that kubectl reads in a folder.
func isYAML(name string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name)))
}

// matcher finds files as a shell does. ** stands for any number of folders.
type matcher struct {
	expansion
	e       *Estate
	seen    map[string]bool // real folders that ** has entered, because links can form a circle
	entries int
}

// match collects what the remaining steps of a pattern match below dir. A step is a part of the pattern between
// slashes.
func (m *matcher) match(dir string, steps []string) error {
	step, rest := steps[0], steps[1:]
	if len(rest) > 0 && (!isPattern(step) || m.isFolder(filepath.Join(dir, step))) {
		if next := filepath.Join(dir, step); m.isFolder(next) {
			return m.match(next, rest)
		}
		return nil
	}
	if step == "**" {
		real, err := filepath.EvalSymlinks(m.e.Path(dir))
		visit := fmt.Sprint(len(rest), real) // each ** of a pattern may enter a folder once
		if err != nil || m.seen[visit] {
			return err
		}
		m.seen[visit] = true
		if err := m.match(dir, rest); err != nil {
			return err
		}
		rest = steps
	}
	entries, err := os.ReadDir(m.e.Path(dir))
	m.entries += len(entries)
	if err != nil || m.entries > mostEntries {
		return cmp.Or(err, errTooMany)
	}
	for _, entry := range entries {
		fits, err := path.Match(strings.ReplaceAll(step, "[!", "[^"), entry.Name())
		name := filepath.Join(dir, entry.Name())
		switch {
		case err != nil || !fits:
		case strings.HasPrefix(entry.Name(), ".") && !strings.HasPrefix(step, "."):
			if len(rest) == 0 && isYAML(name) {
				m.others = append(m.others, name)
			}
		case len(rest) == 0:
			m.add(name, strings.HasSuffix(step, "*"))
		case m.isFolder(name):
			err = m.match(name, rest)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// add records a match as a folder, as a file to use, or as a file that is passed over. anyEnding says that the pattern
// asks for no particular ending.
func (m *matcher) add(name string, anyEnding bool) {
	switch {
	case m.isFolder(name):
		m.folders = append(m.folders, name)
	case m.e.Path(name) == filepath.Clean(m.e.File):
	case isYAML(name) || !anyEnding || filepath.Base(name) == "Kustomization":
		m.files = append(m.files, name)
	case !strings.EqualFold(filepath.Ext(name), ".md"):
		m.others = append(m.others, name)
	}
}

func (m *matcher) isFolder(name string) bool {
	info, err := os.Stat(m.e.Path(name))
	return err == nil && info.IsDir()
}

// checkLeftOut refuses or warns of the files that a folder or a pattern does not take, unless the estate names them
// elsewhere. It also refuses a kustomization, a Helm chart, and a pattern without a match.
func (s *source) checkLeftOut(e *Estate, x expansion, taken map[string]bool) {
	at := x.entry.path
	written := brief(x.entry.file)
	for _, file := range x.files {
		dir := filepath.Dir(file)
		switch {
		case e.isKustomization(file):
			s.refuse(at, written+" has "+brief(file),
				"bastide would use the files without the changes of that kustomization", kustomizationHint(at, dir))
		case filepath.Base(file) == "Chart.yaml":
			s.refuse(at, written+" has "+brief(file), "that folder is a Helm chart", "name it as path in addons.charts")
		}
	}
	for _, dir := range x.folders {
		if file := e.unusedFileBelow(dir, taken); file != "" {
			s.refuse(at, written+" has a folder with "+brief(file), "it is not clear whether you want the files of that folder",
				x.patternHint(filepath.Dir(dir)))
		}
	}
	others := slices.DeleteFunc(x.others, func(name string) bool { return taken[name] })
	if len(x.files) == 0 {
		hint := "correct it or remove it; it starts at the directory of this file"
		if len(others) > 0 {
			hint = "name each file, such as " + brief(others[0]) +
				": bastide takes only those with .yaml, .yml or .json that are not hidden"
		}
		s.refuse(at, written+" matches no file", "up would remove what its files made", hint)
	}
	if len(others) > 0 {
		what := written + " leaves out " + words.AndMore(brief(others[0]), len(others)-1)
		e.passedOver = append(e.passedOver, newWarning(about(at, x.entry.file), what,
			"bastide takes only files with .yaml, .yml or .json that are not hidden",
			"name such a file here, or move it away"))
	}
}

// patternHint suggests one pattern that includes the subfolders of dir, and patterns that do not.
func (x expansion) patternHint(dir string) string {
	hint := fmt.Sprintf("write %q for all levels", filepath.Join(dir, "**"))
	var top []string
	for _, file := range x.files {
		pattern := strconv.Quote(filepath.Join(dir, "*"+filepath.Ext(file)))
		if filepath.Dir(file) == dir && !slices.Contains(top, pattern) {
			top = append(top, pattern)
		}
	}
	if len(top) > 0 {
		hint += ", or " + strings.Join(top, " and ") + " for the top one"
	}
	return hint
}

// unusedFileBelow returns a YAML file below a folder that the estate does not use, or "" if there is none.
func (e *Estate) unusedFileBelow(dir string, taken map[string]bool) string {
	m := matcher{e: e, seen: map[string]bool{}}
	if err := m.match(dir, []string{"**", "*"}); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return dir + "/…"
	}
	for _, file := range m.files {
		inChart := slices.ContainsFunc(e.Addons.Charts, func(c Chart) bool {
			return c.Path != "" && strings.HasPrefix(file, filepath.Clean(c.Path)+"/")
		})
		if !taken[file] && !inChart {
			return file
		}
	}
	return ""
}

// isKustomization tells kustomize's file from an object of Flux, which often has the same name.
func (e *Estate) isKustomization(file string) bool {
	if !slices.Contains([]string{"kustomization.yaml", "kustomization.yml", "Kustomization"}, filepath.Base(file)) {
		return false
	}
	data, _ := input.ReadFile(e.Path(file), maxManifest) // a file that cannot be read is no object
	docs, _ := input.Documents(data)
	if len(docs) == 0 {
		return true
	}
	v := valueAt(docs[0].Content[0], "apiVersion")
	return v == nil || strings.HasPrefix(v.Value, "kustomize.config.k8s.io/")
}
