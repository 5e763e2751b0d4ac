package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/cli/manual"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

func init() { add("start", explainCommand) }

func explainCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "explain [FIELD]",
		Short: "Describe a field of the estate file, and list the fields below it",
		Long: `Print the type, the default and the description of a field of estate.yaml, and of each field
directly below it. Without FIELD, list the top-level fields. You can leave out the indexes
of lists, so pools.disk and pools[0].disk are the same field.

The command needs no environment, account or network access.`,
		Example: `  bastide explain edge.hosts
  bastide explain pools.disk.size`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			field, err := findField(strings.Join(args, ""))
			if err != nil {
				return err
			}
			a.ui.Result("explain", fieldText(field, pageWidth(a.Out)), field)
			return nil
		},
	}
}

// mostSuggestions is for a key such as name, which dozens of sections have.
const mostSuggestions = 4

func findField(path string) (estate.Explanation, error) {
	file := estate.ExplainFile()
	field, found := file.Find(path)
	if found {
		return field, nil
	}

	parent := estate.PlainPath(field.Path)
	why := cmp.Or(parent, "the top level") + " has no such field"
	if len(field.Fields) == 0 {
		why = "bastide describes no fields below " + parent
	}
	do := advice.Sayf("see `%s`", advice.Bastide("explain"))
	if parent != "" {
		do = advice.Sayf("see `%s`", advice.Bastide("explain", parent))
	}
	if similar := file.Similar(path); len(similar) > 0 && similar[0] != parent {
		do = advice.Sayf("did you mean %s? If not, %s",
			strings.Join(similar[:min(len(similar), mostSuggestions)], " or "), do)
	}
	return field, outcome.Refuse(fmt.Sprintf("the estate file has no field %q", path), why, do)
}

// fieldText describes a field and those directly below it.
func fieldText(field estate.Explanation, width int) string {
	text := fieldEntry(cmp.Or(field.Path, estate.FileName), field, "", width)
	if len(field.Fields) > 0 {
		text += "\nFields:\n"
	}
	for _, below := range field.Fields {
		text += "\n" + fieldEntry(below.Key(), below, "  ", width)
	}
	return strings.TrimSuffix(text, "\n")
}

func fieldEntry(name string, field estate.Explanation, indent string, width int) string {
	text := field.Description
	switch {
	case strings.Contains(field.Default, "required") && !strings.HasPrefix(field.Default, "`"):
		text += " (" + field.Default + ")"
	case field.Default != "":
		text += " (default: " + field.Default + ")"
	}

	entry := fmt.Sprintf("%s%s <%s>\n", indent, name, field.Type)
	indent += "  "
	for line := range strings.Lines(manual.Parse("", []byte(text)).Text(width - len(indent))) {
		entry += indent + line
	}
	return entry
}
