package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpWidth is that of a new terminal. Only commands to paste may be longer.
const helpWidth = 80

// commandHelp has the sections of Cobra's help, within helpWidth.
func commandHelp(c *cobra.Command) string {
	sections := []string{description(c), "Usage:\n  " + c.UseLine() + "\n"}
	if c.HasAvailableSubCommands() {
		sections[1] = "Usage:\n  " + c.CommandPath() + " [command]\n"
	}
	if len(c.Aliases) > 0 {
		sections = append(sections, "Aliases:\n  "+c.NameAndAliases()+"\n")
	}
	if c.HasExample() {
		sections = append(sections, "Examples:\n"+strings.TrimRight(c.Example, "\n")+"\n")
	}
	if c.HasAvailableSubCommands() {
		sections = append(sections, "Available Commands:\n"+commandList(c.Commands()))
	}

	sections = append(sections, flagSections(c)...)
	sections = append(sections, "Global Flags:\n"+flagList(c.InheritedFlags()))
	return strings.Join(sections, "\n")
}

// description fills the paragraphs of a command's text. Indented lines are tables or commands, and stay as they are.
func description(c *cobra.Command) string {
	var text strings.Builder
	var words []string
	for line := range strings.Lines(strings.TrimSpace(cmp.Or(c.Long, c.Short)) + "\n") {
		if strings.ContainsAny(line[:1], " \t\n") {
			text.WriteString(fill("", words) + line)
			words = nil
		} else {
			words = append(words, strings.Fields(line)...)
		}
	}
	return text.String() + fill("", words)
}

// fill breaks words into lines. The first begins with a label, and the others are indented as far.
func fill(label string, words []string) string {
	if len(words) == 0 {
		return ""
	}

	lines := []string{label + words[0]}
	for _, word := range words[1:] {
		if last := &lines[len(lines)-1]; len(*last)+1+len(word) <= helpWidth {
			*last += " " + word
		} else {
			lines = append(lines, strings.Repeat(" ", len(label))+word)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func commandList(all []*cobra.Command) string {
	var text strings.Builder
	for _, c := range all {
		if c.IsAvailableCommand() {
			text.WriteString(fill(fmt.Sprintf("  %-*s ", c.NamePadding(), c.Name()), strings.Fields(c.Short)))
		}
	}
	return text.String()
}

// flagList describes flags within helpWidth.
func flagList(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) { shown.AddFlag(plainFlag(*f)) })
	return shown.FlagUsagesWrapped(helpWidth)
}

// flagGroup is a section of a command's help.
type flagGroup struct {
	title string
	names []string
}

// flagGroups are for the commands that have many flags.
var flagGroups = map[string][]flagGroup{"bastide restore": restoreFlagGroups}

// flagSections lists a command's own flags: first its groups, and then the rest.
func flagSections(c *cobra.Command) (sections []string) {
	section := func(title string, includes func(name string) bool) {
		set := pflag.NewFlagSet(title, pflag.ContinueOnError)
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if includes(f.Name) {
				set.AddFlag(f)
			}
		})
		if set.HasAvailableFlags() {
			sections = append(sections, title+":\n"+flagList(set))
		}
	}

	var grouped []string
	for _, g := range flagGroups[c.CommandPath()] {
		section(g.title, func(name string) bool { return slices.Contains(g.names, name) })
		grouped = append(grouped, g.names...)
	}
	section("Flags", func(name string) bool { return !slices.Contains(grouped, name) })
	return sections
}

// plainFlag hides the type of a flag's value where pflag would print "[=true|false]" or "(default [])".
func plainFlag(f pflag.Flag) *pflag.Flag {
	if f.DefValue == "[]" {
		f.Value = struct{ pflag.Value }{f.Value}
		f.DefValue = ""
	}
	if f.Value.Type() == "bool" {
		f.Value = struct{ pflag.Value }{f.Value}
	}
	return &f
}
