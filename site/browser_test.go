//go:build soak

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestSearchInABrowserWithoutAServer(t *testing.T) {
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
	if _, hits, _ := strings.Cut(string(dom), "<ol>"); !strings.HasPrefix(hits, `<li><a href="../docs/keys.html#leaked-credentials">`) {
		t.Errorf("the first hit is not the section with that heading: %.300s", hits)
	}
}
