package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// commitAndTag adds an empty commit to the repository in the working directory, and returns its short hash.
func commitAndTag(t *testing.T, tag string) string {
	t.Helper()

	const script = `git init -q && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m "$0" &&
		git tag "$0" && git rev-parse --short=8 HEAD`
	commit, err := output("sh", "-c", script, tag)
	if err != nil {
		t.Fatal(err)
	}

	return commit
}

func TestReleaseNeedsARecentPassOfEachScene(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}

	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", "/dev/null")
	commitAndTag(t, "v0.9.0")
	released := commitAndTag(t, "v0.10.0")
	recent := commitAndTag(t, "v0.11.0-rc.1")
	commitAndTag(t, "v0.11.0")

	for _, c := range []struct {
		name   string
		entry  entry
		stopBy string
	}{
		{"TestScenes/a", entry{result: passed, commit: recent, source: "first"}, ""},
		{"TestScenes/a", entry{result: passed, commit: released, source: "first"}, "(has not passed since v0.10.0)"},
		{"TestScenes/a", entry{result: passed, commit: "0123abcd", source: "first"}, "(has not passed since v0.10.0)"},
		{"TestScenes/a", entry{result: passed, commit: recent, source: "older"}, "(changed)"},
		{"TestScenes/a", entry{result: skipped, commit: recent, source: "first", reason: "it needs\n\tsops"}, ": it needs sops\n"},
		{"TestLongScenes/a", entry{}, "(never ran)"},
		{"TestOther", entry{result: failed, commit: released, source: "first"}, "(failed)"},
		{"TestOther", entry{}, ""},
	} {
		tests := named(c.name)
		file := record(filepath.Join(t.TempDir(), "record"))
		if c.entry.result != "" {
			c.entry.at = time.Now()
			if err := file.set(tests[0].id, c.entry); err != nil {
				t.Fatal(err)
			}
		}

		var out strings.Builder
		err := file.checkRelease(log.New(&out, "", 0), tests)
		if (err != nil) != (c.stopBy != "") || !strings.Contains(out.String(), c.stopBy) {
			t.Errorf("%s with %+v: got the error %v, want the obstacle %q in:\n%s", c.name, c.entry, err, c.stopBy, &out)
		}
	}
}

func TestWithoutATagThePreviousReleaseIsTheNewestInTheChangelog(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}

	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", "/dev/null")
	older := commitAndTag(t, "older")
	released := commitAndTag(t, "released")
	recent := commitAndTag(t, "v0.1.0-rc.1")

	scene := named("TestScenes/a")[0]
	expect := func(passedAt, want string) {
		t.Helper()

		c, err := readCandidate()
		if err != nil {
			t.Fatal(err)
		}

		got := c.obstacle(results{scene.id: {result: passed, commit: passedAt, source: scene.source}}, scene)
		if got != want {
			t.Errorf("a pass at %s has the obstacle %q, want %q", passedAt, got, want)
		}
	}
	listReleases(t)
	expect(older, "")

	listReleases(t, released, older)
	expect(released, "has not passed since "+released)
	expect(recent, "")

	listReleases(t, "0123abcd", released)
	if _, err := readCandidate(); err == nil || !strings.Contains(err.Error(), "git fetch --unshallow") {
		t.Errorf("a release that the clone lacks gives the error %v", err)
	}

	commitAndTag(t, "v0.1.0")
	commitAndTag(t, "next")
	expect(recent, "has not passed since v0.1.0")
}

// listReleases writes a changelog with these releases, the newest first, into the working directory.
func listReleases(t *testing.T, commits ...string) {
	t.Helper()

	lines := []string{"# Changelog", "## 1.0.0 (unreleased)"}
	for i, commit := range commits {
		lines = append(lines, fmt.Sprintf("## 0.%d.0 (commit %s)", len(commits)-i, commit))
	}
	if err := os.WriteFile(changelogFile, []byte(strings.Join(lines, "\n\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestASceneThatNeedsRealNodesHasToPassOnlyThere(t *testing.T) {
	t.Chdir("../..")
	tests, err := selection{parts: []string{scenes, realNodes}, run: "^TestScenes$/^(new-servers|rolling)$"}.tests()
	if err != nil {
		t.Fatal(err)
	}

	var required []string
	for _, next := range tests {
		if (candidate{}).obstacle(results{}, next) != "" {
			required = append(required, next.String())
		}
	}

	const want = "test/e2e TestScenes/rolling, real: test/e2e TestScenes/new-servers"
	if got := strings.Join(required, ", "); got != want {
		t.Errorf("a release requires %q, want %q", got, want)
	}
}
