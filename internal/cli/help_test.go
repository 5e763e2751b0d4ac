package cli

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func helpText(t *testing.T, args ...string) string {
	t.Helper()
	var help strings.Builder
	root := Commands()
	root.SetOut(&help)
	root.SetArgs(args)
	root.PersistentPreRunE = nil

	if err := root.Execute(); err != nil {
		t.Fatal(err)
	}
	return help.String()
}

func TestTheOverviewFitsOneScreen(t *testing.T) {
	if lines := strings.Count(helpText(t, "--help"), "\n"); lines > 30 {
		t.Errorf("the help has %d lines; move something to help all", lines)
	}
}

func TestHelpAllListsEveryCommandOnce(t *testing.T) {
	help := helpText(t, "help", "all")
	for _, c := range Commands().Commands() {
		entry := regexp.MustCompile(`(?m)^  ` + c.Name() + ` +` + regexp.QuoteMeta(strings.Fields(c.Short)[0]))
		if n := len(entry.FindAllString(help, -1)); n != 1 && c.IsAvailableCommand() {
			t.Errorf("help all lists %s %d times, and its group is %q: add it to one group in the init of its file", c.Name(), n, c.GroupID)
		}
	}
}

func TestCommandsToPasteFromTheHelpExist(t *testing.T) {
	for _, help := range []string{introduction, restoreHelp} {
		lines := regexp.MustCompile(`  (bastide [^#\n]+)`).FindAllStringSubmatch(help, -1)
		if len(lines) < 5 {
			t.Errorf("only %d commands were found in:\n%s", len(lines), help)
		}
		for _, line := range lines {
			cmd, rest, err := Commands().Find(strings.Fields(line[1])[1:])
			if err == nil {
				err = errors.Join(cmd.ParseFlags(rest), cmd.ValidateArgs(cmd.Flags().Args()))
			}
			if err != nil {
				t.Errorf("%s: %v", line[1], err)
			}
		}
	}
}

func TestFormatOfAWrongCommandLine(t *testing.T) {
	for line, want := range map[string]string{
		"plan env":                            "text",
		"plan env -o json":                    "json",
		"plan --bogus -o json":                "json",
		"plan -o json --bogus":                "json",
		"plan -ojson --bogus":                 "json",
		"plan --bogus=1 --output=json":        "json",
		"frobnicate --output json":            "json",
		"plan -h -o json":                     "json",
		"plan -z -o json":                     "json",
		"plan env --output":                   "text",
		"door env --bogus -- kubectl -o json": "text",
		"door env -o json -- kubectl -o yaml": "json",
	} {
		if got := requestedFormat(strings.Fields(line)); got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}

func TestTheHelpFitsATerminal(t *testing.T) {
	t.Setenv("TMPDIR", "/tmp") // a default names it
	var check func(c *cobra.Command)
	check = func(c *cobra.Command) {
		var help strings.Builder
		c.SetOut(&help)
		c.HelpFunc()(c, nil)
		if c.HasParent() && !strings.Contains(help.String(), "--output") {
			t.Errorf("%s has no help", c.CommandPath())
		}

		for line := range strings.SplitSeq(help.String(), "\n") {
			if len(line) > helpWidth && !strings.Contains(c.Example, line) {
				t.Errorf("%s: %d columns in %q", c.CommandPath(), len(line), line)
			}
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(Commands())
}
