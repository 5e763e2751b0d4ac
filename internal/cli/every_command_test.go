package cli_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bastide/internal/cli"
	"bastide/internal/outcome"
)

// commandLine is one way to run a command. The word ENV stands for the environment.
type commandLine struct {
	name  string // the command, and the flag that makes this line differ from its plain one
	words []string
}

func (l commandLine) in(env string) []string {
	words := slices.Clone(l.words)
	words[slices.Index(words, "ENV")] = env
	return words
}

// otherLines are the flags that send a command down another path. The word POINT stands for a restore point.
var otherLines = []string{
	"destroy ENV --delete-data store,volumes --confirm staging",
	"destroy ENV --no-last-snapshot --yes",
	"destroy ENV --expired --yes",
	"graph ENV --offline",
	"rehearse ENV --twin --offline",
	"rehearse ENV --restore-drill --offline",
	"restore ENV --namespace default --yes",
	"restore ENV --point POINT --confirm staging",
	"secrets restore ENV --replace",
	"unlock ENV 00112233445566aa",
	"up ENV --new-cluster --yes",
	"up ENV --delete-data buckets --confirm staging",
}

// arguments are values for the placeholders in a command's usage.
var arguments = map[string]string{"ENV": "ENV", "ENV...": "ENV", "OTHER": "other", "ID": "POINT",
	"NODE": "staging-web-1", "NODE...": "staging-web-1", "NAME": "cilium", "FILE": "none.yaml"}

// everyCommandLine returns a line for each command that takes an environment, so a new command needs no entry here.
// Each answers its question with yes.
func everyCommandLine(t *testing.T, point string) (lines []commandLine) {
	t.Chdir(t.TempDir()) // support writes into the current folder

	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}
		if strings.Contains(c.Use, " ENV") {
			lines = append(lines, plainLine(t, c))
		}
	}
	walk(cli.Commands())

	for _, text := range otherLines {
		name, flags, _ := strings.Cut(text, " ENV ")
		lines = append(lines, commandLine{name + " " + strings.Fields(flags)[0], strings.Fields(text)})
	}

	for _, l := range lines {
		if i := slices.Index(l.words, "POINT"); i >= 0 {
			l.words[i] = point
		}
	}
	return lines
}

func plainLine(t *testing.T, c *cobra.Command) commandLine {
	name := strings.TrimPrefix(c.CommandPath(), "bastide ")
	words := strings.Fields(name)

	required, _, _ := strings.Cut(c.Use, "[")
	for _, placeholder := range strings.Fields(required)[1:] {
		if arguments[placeholder] == "" {
			t.Fatalf("bastide %s takes %s; add a value for it to arguments", name, placeholder)
		}
		words = append(words, arguments[placeholder])
	}

	if c.Flags().Lookup("yes") != nil {
		words = append(words, "--yes")
	}
	if name == "door" {
		words = append(words, "--", "/bin/true")
	}
	return commandLine{name, words}
}

// execute runs a command without a terminal, and returns its exit code and all its output.
func execute(ctx context.Context, t *testing.T, args ...string) (outcome.Code, string) {
	t.Helper()
	in, err := os.Open(os.DevNull)
	check(t, err)
	defer func() { _ = in.Close() }()
	out, err := os.Create(filepath.Join(t.TempDir(), "output"))
	check(t, err)
	defer func() { _ = out.Close() }()

	code := cli.Main(ctx, cli.Streams{In: in, Out: out, Err: out}, args)

	text, err := os.ReadFile(out.Name())
	check(t, err)
	return code, string(text)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
