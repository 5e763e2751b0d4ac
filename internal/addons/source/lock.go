package source

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// LockFile pins what an environment downloads to its content.
const LockFile = "addons.lock"

const heading = "# bastide writes this file. Commit it: it pins each chart and manifest to its content.\n"

type lock struct {
	Charts    []entry `yaml:"charts"`
	Manifests []entry `yaml:"manifests,omitempty"` // they have only an address
}

type entry struct {
	Repository string `yaml:"repository,omitempty"`
	Chart      string `yaml:"chart,omitempty"`
	Version    string `yaml:"version,omitempty"`
	URL        string `yaml:"url"`
	Digest     string `yaml:"digest"` // of the archive or file
}

// lockOf sorts entries into their lists.
func lockOf(all []entry) *lock {
	l := &lock{}
	for _, e := range all {
		if e.Chart == "" {
			l.Manifests = append(l.Manifests, e)
		} else {
			l.Charts = append(l.Charts, e)
		}
	}
	return l
}

func (l *lock) all() []entry { return slices.Concat(l.Charts, l.Manifests) }

func readLock(dir string) (*lock, error) {
	file := filepath.Join(dir, LockFile)
	text, err := input.ReadFile(file, 1<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return &lock{}, nil
	}
	l := &lock{}
	if err == nil {
		l, err = parseLock(text)
	}
	if err != nil {
		return nil, outcome.Refuse("cannot use "+file, err.Error(),
			"restore it from git; if you delete it, the next command trusts the repositories again")
	}
	return l, nil
}

func parseLock(text []byte) (*lock, error) {
	text, err := input.Plain(text)
	if err != nil {
		return nil, err
	}
	var l lock
	if err := yaml.Load(text, &l, yaml.WithKnownFields()); err != nil {
		return nil, err
	}
	seen := map[Chart]bool{}
	for i, e := range l.all() {
		whole := e.Repository != "" && e.Chart != "" && e.Version != ""
		if i >= len(l.Charts) {
			whole = e.Repository == "" && e.Chart == "" && e.Version == "" && e.URL != ""
		}
		if !whole || !estate.ChartDigest.MatchString(e.Digest) {
			return nil, fmt.Errorf("the entry of %q lacks something, or its digest is not valid", cmp.Or(e.Chart, e.URL))
		}
		if seen[e.key()] {
			return nil, fmt.Errorf("%s is there twice", e.key())
		}
		seen[e.key()] = true
	}
	return &l, nil
}

func (e entry) key() Chart {
	if e.Chart == "" {
		return Manifest(e.URL)
	}
	return Chart{Repository: e.Repository, Name: e.Chart, Version: e.Version}
}

func (c Chart) key() Chart { c.Digest = ""; return c }

// spellings are a version as it is written, and with or without a v. Helm takes one for the other.
func spellings(version string) []string {
	if rest, has := strings.CutPrefix(version, "v"); has {
		return []string{version, rest}
	}
	return []string{version, "v" + version}
}

// find returns nil for what is not pinned.
func (l *lock) find(c Chart) *entry {
	for _, c.Version = range spellings(c.Version) {
		for _, e := range l.all() {
			if e.key() == c.key() {
				return &e
			}
		}
	}
	return nil
}

func (l *lock) with(e entry) *lock {
	return lockOf(append(slices.DeleteFunc(l.all(), func(o entry) bool { return o.key() == e.key() }), e))
}

// only removes all other entries.
func (l *lock) only(charts []Chart) *lock {
	return lockOf(slices.DeleteFunc(l.all(), func(e entry) bool {
		return !slices.ContainsFunc(charts, func(c Chart) bool {
			pinned := l.find(c)
			return pinned != nil && *pinned == e
		})
	}))
}

func (l *lock) text() ([]byte, error) {
	for _, list := range [][]entry{l.Charts, l.Manifests} {
		slices.SortFunc(list, func(a, b entry) int {
			return cmp.Or(cmp.Compare(a.Chart, b.Chart), cmp.Compare(a.Repository, b.Repository), cmp.Compare(a.Version, b.Version), cmp.Compare(a.URL, b.URL))
		})
	}
	out := bytes.NewBufferString(heading)
	e := yaml.NewEncoder(out)
	e.SetIndent(2)
	err := errors.Join(e.Encode(l), e.Close())
	return out.Bytes(), err
}

func (l *lock) write(dir string) error {
	text, err := l.text()
	if err != nil {
		return err
	}
	return write(filepath.Join(dir, LockFile), text)
}
