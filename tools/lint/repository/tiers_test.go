package repository

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// tiers are the build constraints that a test file may have. With any other, no tier might run it.
var tiers = []string{"", "linux", "cluster || soak", "soak", "linux && (cluster || soak)", "linux && soak"}

var (
	constraint = regexp.MustCompile(`(?m)^//go:build (.*)$`)
	// forbidden are ways to choose tests or values that would differ between two runs of one tier.
	forbidden = map[string]*regexp.Regexp{
		"use tier.Check, which has a seed": regexp.MustCompile(`rapid\.(Make)?Check\(`),
		"use tier.Rand, which has a seed":  regexp.MustCompile(`\brand\.(Uint\w*|Int(32|64)?N|Intn|N|Perm|Shuffle|Float\w*)\(`),
		"use a build tag or tier.Pick":     regexp.MustCompile(`testing\.Short\(|Getenv\("CI"\)`),
	}
)

func TestEveryTestIsInATier(t *testing.T) {
	t.Chdir(root)
	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, "_test.go") {
			return err
		}
		text := read(t, file)
		if m := constraint.FindStringSubmatch(text); m != nil && !slices.Contains(tiers, m[1]) {
			t.Errorf("%s has the constraint %q, which is of no tier; use one of %q", file, m[1], tiers)
		}
		for advice, pattern := range forbidden {
			if found := pattern.FindString(text); found != "" {
				t.Errorf("%s has %s: %s", file, found, advice)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// tools/clustertests reads only test files, and only the name tier. It would miss a difference that comes another way.
func TestOnlyTestFilesAskForTheClusterTier(t *testing.T) {
	t.Chdir(root)
	asks := regexp.MustCompile(`tier\.(Pick|Cluster|Binary)\b|(?m)^//go:build .*cluster`)
	alias := regexp.MustCompile(`(?m)^\t\S+ "bastide/internal/tier"`)

	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".go" || slices.Contains([]string{"internal/tier", "tools/clustertests"}, filepath.Dir(file)) {
			return err
		}
		hidden := asks
		if strings.HasSuffix(file, "_test.go") {
			hidden = alias
		}
		if found := hidden.FindString(read(t, file)); found != "" {
			t.Errorf("%s has %s, so make test-rest could leave out tests that differ in the cluster tier", file, found)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestCIRunsAllOfMakeTestAll(t *testing.T) {
	t.Chdir(root)
	want := regexp.MustCompile(`(?m)^test-all: (.*) ##`).FindStringSubmatch(read(t, "Makefile"))[1]

	var calls []string
	for _, call := range regexp.MustCompile(`(?m)^(?:exec )?make (.*)`).FindAllStringSubmatch(read(t, ".ci/run"), -1) {
		calls = append(calls, call[1])
	}
	if have := strings.Join(calls, " "); have != want {
		t.Errorf(".ci/run makes %q, and make test-all makes %q", have, want)
	}
}
