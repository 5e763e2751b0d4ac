package main

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
)

// citation is an address in the manual. After a slash, it would belong to another project's URL, and in capitals it
// would be a placeholder.
var citation = regexp.MustCompile(`(?:^|[^\w/-])(docs/[a-z\d/.-]+\.md(?:#[\w-]+)?)`)

// The links in the catalogue of problems are relative, so TestLinksOfThePages checks them on docs/problems.md.
func TestCitedPagesAndSectionsExist(t *testing.T) {
	exists := map[string]bool{}
	for _, p := range allPages(t) {
		exists[p.source] = true
		for _, s := range p.Sections {
			exists[p.source+strings.TrimPrefix(s.URL, p.URL)] = true
		}
	}

	cited := citationsIn(t, "cmd", "internal", "examples")
	if len(cited) < 20 {
		t.Errorf("only %d addresses were found in the source", len(cited))
	}
	for address, file := range cited {
		if !exists[address] {
			t.Errorf("%s cites %s, which does not exist; correct the citation, or keep the heading", file, address)
		}
	}
}

// citationsIn returns each address with one file that cites it. It reads all kinds of files, because templates and
// examples reach the user too.
func citationsIn(t *testing.T, folders ...string) map[string]string {
	t.Helper()
	cited := map[string]string{}
	visit := func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata":
			return fs.SkipDir
		case entry.IsDir() || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(checkout, name)
		for line := range strings.Lines(string(source)) {
			if !strings.Contains(line, "docs/") { // much faster than the regular expression
				continue
			}
			for _, match := range citation.FindAllStringSubmatch(strings.ReplaceAll(line, `\n`, " "), -1) {
				cited[match[1]] = name
			}
		}
		return err
	}
	for _, folder := range folders {
		if err := fs.WalkDir(checkout, folder, visit); err != nil {
			t.Fatal(err)
		}
	}
	return cited
}
