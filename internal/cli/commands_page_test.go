package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"bastide/internal/sim"
)

const commandsIntroduction = `# Commands

<!-- Generated from the help: make generate -->

This page has the help of every command, as ` + "`bastide COMMAND --help`" + ` prints it. ` + "`ENV`" + ` is the folder with an
[estate.yaml](estate-file.md). ` + "`bastide --help`" + ` shows the first steps and the everyday commands,
and ` + "`bastide help docs/commands.md`" + ` prints this page, or any other, without a checkout.
[Scripting and reference](reference.md) has the exit codes and the output for scripts.

`

func TestReferenceOfCommandsIsTheHelp(t *testing.T) {
	const file = "../../docs/commands.md"
	want := strings.ReplaceAll(commandsPage(Commands()), sim.DefaultDir(), "$TMPDIR/bastide-sim-UID")
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != want {
		t.Error("docs/commands.md differs from the help; run make generate")
	}
}

func commandsPage(root *cobra.Command) string {
	var table, sections strings.Builder
	table.WriteString("| command | what it does |\n|---|---|\n")
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		fmt.Fprintf(&table, "| **%s** | |\n", title)
		fmt.Fprintf(&sections, "\n## %s\n", title)
		for _, top := range root.Commands() {
			if top.GroupID != group.ID {
				continue
			}
			if top.HasSubCommands() && top.Long != "" {
				fmt.Fprintf(&sections, "\n### `%s`\n\n```\n%s```\n", top.Name(), description(top))
			}
			for _, c := range leaves(top) {
				name := commandName(c)
				fmt.Fprintf(&table, "| [`%s`](#%s) | %s |\n", name, strings.ReplaceAll(name, " ", "-"), c.Short)
				fmt.Fprintf(&sections, "\n### `%s`\n\n```\n%s```\n", name, helpOf(c))
			}
		}
	}
	everywhere := "\n## Flags of every command\n\n```\n" + flagList(root.PersistentFlags()) + "```\n"
	return commandsIntroduction + table.String() + everywhere + sections.String()
}

// helpOf leaves out the flags that every command has.
func helpOf(c *cobra.Command) string {
	help := c.UseLine() + "\n\n" + description(c)
	if c.Example != "" {
		help += "\nExamples:\n" + strings.TrimRight(c.Example, "\n") + "\n"
	}
	return strings.Join(append([]string{help}, flagSections(c)...), "\n")
}
