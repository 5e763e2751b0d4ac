package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLinksOfThePages(t *testing.T) {
	if err := run("..", t.TempDir()); err != nil {
		t.Error(err)
	}
}

func small(t *testing.T, readme string) map[string][]byte {
	t.Helper()
	repository := fstest.MapFS{}
	for name, text := range map[string]string{
		"README.md":        "# Home\n" + readme,
		contents:           "# Contents\n## Start\n- [home](../README.md)",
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

func TestSearchInABrowserWithoutAServer(t *testing.T) {
	if _, err := exec.LookPath("chromium"); err != nil {
		t.Skip("chromium is not installed")
	}
	dir := t.TempDir()
	if err := run("..", dir); err != nil {
		t.Fatal(err)
	}
	args := []string{"--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--host-resolver-rules=MAP * ~NOTFOUND", "--user-data-dir=" + t.TempDir(), "--dump-dom"}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}
	dom, err := exec.CommandContext(t.Context(), "chromium", append(args, "file://"+dir+"/docs/reference.html?q=LEAKED+crédentials")...).Output()
	if err != nil {
		t.Fatal(err)
	}
	if _, hits, _ := strings.Cut(string(dom), "<ol>"); !strings.HasPrefix(hits, `<li><a href="../docs/recover.html#leaked-credentials">`) {
		t.Errorf("the first hit is not the section with that heading: %.300s", hits)
	}
}
