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
	if err := run("../..", dir); err != nil {
		t.Fatal(err)
	}
	args := []string{"--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update",
		"--host-resolver-rules=MAP * ~NOTFOUND", "--user-data-dir=" + t.TempDir(), "--dump-dom"}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox")
	}

	for query, want := range map[string]string{
		"LEAKED+crédentials": "keys.html#leaked-credentials",
		"drift":              "terraform-and-helm.html#how-do-i-detect-drift",
		"NAT":                "how-it-works.html#what-bastide-builds",
	} {
		dom, err := exec.CommandContext(t.Context(), "chromium", append(args, "file://"+dir+"/docs/reference.html?q="+query)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		if _, hits, _ := strings.Cut(string(dom), "<ol>"); !strings.HasPrefix(hits, `<li><a href="../docs/`+want+`">`) {
			t.Errorf("the first hit for %s is not %s: %.300s", query, want, hits)
		}
	}
}
