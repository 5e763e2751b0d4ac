package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"
)

var checkout = os.DirFS("../..")

func allPages(t *testing.T) []*page {
	t.Helper()
	pages, _, err := collect(checkout)
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// isForUsers is false for the list of pages, which is the navigation of both folders.
func (p *page) isForUsers() bool {
	return p.isDoc() && (path.Dir(p.source) == "docs" || strings.HasPrefix(p.source, "README."))
}

func TestNoUserPageLinksToTheDevelopersPages(t *testing.T) {
	for _, p := range allPages(t) {
		if !p.isForUsers() {
			continue
		}
		for _, s := range p.Sections {
			for _, link := range s.links {
				if strings.HasPrefix(link+"/", "docs/develop/") {
					t.Errorf("%s, %q links to %s; say there what the user needs, or drop the link",
						p.source, s.Title, link)
				}
			}
		}
	}
}

func TestNoProseNamesACommit(t *testing.T) {
	for _, p := range allPages(t) {
		if !strings.HasPrefix(p.source, "docs/") || path.Ext(p.source) != ".md" {
			continue
		}
		source, err := fs.ReadFile(checkout, p.source)
		if err != nil {
			t.Fatal(err)
		}
		for _, commit := range commitsIn(source) {
			t.Errorf("%s names the commit %s; name the version or the stored format instead", p.source, commit)
		}
	}
}

var (
	word = regexp.MustCompile(`[\w-]+`) // with dashes, so that a part of a UUID or of a resource's name is no word
	hash = regexp.MustCompile(`^[0-9a-f]{7,40}$`)
)

// commitsIn skips code blocks, whose output contains IDs. It needs a digit and a letter to tell a hash from a number
// or a word.
func commitsIn(source []byte) (commits []string) {
	each(markdown.Parser().Parse(text.NewReader(source)), func(n ast.Node) {
		prose, isProse := n.(*ast.Text)
		if !isProse {
			return
		}
		for _, w := range word.FindAllString(string(prose.Value(source)), -1) {
			if hash.MatchString(w) && strings.ContainsAny(w, "0123456789") && strings.ContainsAny(w, "abcdef") {
				commits = append(commits, w)
			}
		}
	})
	return commits
}

func TestACommitIsToldFromOtherWords(t *testing.T) {
	const page = "Since 1a2b3c4d, `5e6f7a8` defaced 10000000 of bucket-36cd300a.\n\n```\n9f8e7d6c\n```\n"
	want := []string{"1a2b3c4d", "5e6f7a8"}
	if got := commitsIn([]byte(page)); !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}
