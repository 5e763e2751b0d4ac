package e2e

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/cli"
	"bastide/internal/outcome/problem"
)

// follows runs a command of bastide that reports problems, finds the first one with a cause, and runs the field
// "command" of that problem as a person would paste it. It answers the questions with yes.
func follows(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: follows CAUSE bastide COMMAND [ARGUMENT...]")
	}
	execute(ts, append(args[1:], "--output", "json"))
	for _, p := range problemsIn(ts, ts.ReadFile("stdout")) {
		if p.Cause != args[0] {
			continue
		}
		if p.Command == "" {
			ts.Fatalf("the problem %s has no command", p.Cause)
		}
		ts.Logf("following %s", p.Command)
		ts.Check(ts.Exec("sh", "-ec", p.Command+consent(p.Command)))
		return
	}
	ts.Fatalf("there is no problem with the cause %s", args[0])
}

// problemsIn reads the documents that status, maintain or doctor has printed.
func problemsIn(ts *testscript.TestScript, output string) (all []problem.Document) {
	for line := range strings.Lines(output) {
		var d struct {
			Type         string
			Problems     json.RawMessage // only those of a round are objects
			Causes, News []problem.Document
			Checks       []struct{ Findings []problem.Document }
		}
		ts.Check(json.Unmarshal([]byte(line), &d))
		if d.Type == "round" {
			ts.Check(json.Unmarshal(d.Problems, &d.Causes))
		}
		all = slices.Concat(all, d.Causes, d.News)
		for _, check := range d.Checks {
			all = append(all, check.Findings...)
		}
	}
	return all
}

// consent returns the flags that answer the questions of a command.
func consent(line string) (flags string) {
	words := strings.Fields(line)
	cmd, _, err := cli.Commands().Find(words[1:])
	if words[0] != "bastide" || err != nil {
		return ""
	}
	if cmd.Flag("yes") != nil {
		flags += " --yes"
	}
	if cmd.Flag("confirm") != nil {
		flags += " --confirm scene"
	}
	return flags
}
