package main

import (
	"log"
	"maps"
	"os/exec"
	"slices"
	"strings"
)

// filesSince returns the Go files that were created after a commit, including those that are not committed.
func filesSince(commit string) []string {
	history := git("log", "--reverse", "--find-renames", "-l0", "--name-status", "--format=", commit+"..", "--", "*.go")
	uncommitted := git("diff", "--find-renames", "-l0", "--name-status", "HEAD", "--", "*.go")
	untracked := git("ls-files", "--others", "--exclude-standard", "--", "*.go")

	names := slices.Sorted(maps.Keys(createdFiles(history + uncommitted)))
	for name := range strings.Lines(untracked) {
		names = append(names, strings.TrimSpace(name))
	}
	return names
}

// createdFiles returns the current names of the files that a list of changes creates. It follows each rename,
// because a single diff takes an old file for a new one after enough edits.
func createdFiles(changes string) map[string]bool {
	created := map[string]bool{}

	for line := range strings.Lines(changes) {
		status, names, _ := strings.Cut(strings.TrimSpace(line), "\t")
		name, newName, renamed := strings.Cut(names, "\t")

		switch {
		case status == "A":
			created[name] = true
		case status == "D":
			delete(created, name)
		case renamed && created[name]:
			delete(created, name)
			created[newName] = true
		}
	}

	return created
}

func git(args ...string) string {
	out, err := exec.Command("git", args...).Output()
	if err != nil {
		log.Fatalf("git %s: %v", strings.Join(args, " "), err)
	}

	return string(out)
}
