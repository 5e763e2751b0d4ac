package main

import (
	"regexp"
	"testing"
	"testing/fstest"
)

func TestLinksOfThePages(t *testing.T) {
	if err := run("../..", t.TempDir()); err != nil {
		t.Error(err)
	}
}

func small(t *testing.T, readme string) map[string][]byte {
	t.Helper()
	repository := fstest.MapFS{}
	for name, text := range map[string]string{
		"README.md":        "# Home\n" + readme,
		contents:           "# Contents\nSee [this](new.md).\n## Start\n- [home](../README.md)",
		"docs/new.md":      "# New\n## Répéter `up`\n## Twice\n## Twice\n```\n# comment\n```",
		"examples/a.yaml":  "name: a",
		"examples/age.key": "secret",
	} {
		repository[name] = &fstest.MapFile{Data: []byte(text)}
	}
	files, err := build(repository)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestDeadLinksAreFound(t *testing.T) {
	for link, want := range map[string]string{
		"[a](docs/new.md#répéter-up) [b](docs/new.md#twice-1)": "",
		"[a](examples/) [b](https://example.org)":              "",
		"[a](docs/old.md)":                "index.html links to docs/old.html, which does not exist",
		"![a](gone.png)":                  "index.html links to gone.png, which does not exist",
		"[a](docs/new.md#comment)":        "index.html links to #comment, and docs/new.html has no such heading",
		"[a](#twice)":                     "index.html links to #twice, and index.html has no such heading",
		"![a](https://example.org/a.png)": "index.html loads https://example.org/a.png from the network",
	} {
		got := ""
		if err := check(small(t, link)); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", link, got, want)
		}
	}
}

func TestANewPageIsInTheNavigation(t *testing.T) {
	home := small(t, "")["index.html"]
	if !regexp.MustCompile(`(?s)<h2>Start</h2>.*>Home</a>.*<h2>More</h2>.*"docs/new.html">New<`).Match(home) {
		t.Errorf("docs/new.md is not under More:\n%s", home)
	}
}

func TestAFolderIsPublishedWithoutKeys(t *testing.T) {
	files := small(t, "[a](examples)")
	if files["examples/a.yaml.html"] == nil || files["examples/age.key.html"] != nil {
		t.Errorf("want only a.yaml:\n%s", files["examples.html"])
	}
}
