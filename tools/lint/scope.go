package main

import (
	"log"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

// A scope lists the line numbers that a rule reads, by file. A file without numbers is read as a whole.
type scope map[string]map[int]bool

// linesSince returns the lines that are newer than a commit, including those that are not committed.
func linesSince(commit string) scope {
	lines := addedLines(git("diff", "--find-renames", "-l0", "--unified=0", "--no-prefix", "--no-color", "--no-ext-diff",
		commit, "--", "*.go"))

	for name := range strings.Lines(git("ls-files", "--others", "--exclude-standard", "--", "*.go")) {
		lines[strings.TrimSpace(name)] = nil
	}

	return lines
}

// withFilesSince adds the whole of each file that was created after a commit.
func (s scope) withFilesSince(commit string) scope {
	history := git("log", "--reverse", "--find-renames", "-l0", "--name-status", "--format=", commit+"..", "--", "*.go")
	uncommitted := git("diff", "--find-renames", "--name-status", "HEAD", "--", "*.go")

	for name := range createdFiles(history + uncommitted) {
		s[name] = nil
	}

	return s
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

var hunk = regexp.MustCompile(`^@@ -\S+ \+(\d+)`)

// addedLines lists the numbers of the lines that a diff without context adds, by file.
func addedLines(diff string) scope {
	added := scope{}
	var file string
	var number int
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = strings.TrimSpace(name)
		} else if m := hunk.FindStringSubmatch(line); m != nil {
			number, _ = strconv.Atoi(m[1])
		} else if strings.HasPrefix(line, "+") {
			if added[file] == nil {
				added[file] = map[int]bool{}
			}
			added[file][number] = true
			number++
		}
	}
	return added
}
