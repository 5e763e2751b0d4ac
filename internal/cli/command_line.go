package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bastide/internal/estate"
)

// The functions here read a command line with their own copy of the commands, and leave all errors to the real one.

// needEnvironment are the commands that never take the current folder by themselves.
var needEnvironment = []string{"bastide destroy", "bastide restore", "bastide diff"}

func isEnvironment(path string) bool {
	_, err := os.Stat(filepath.Join(path, estate.FileName))
	return err == nil || filepath.Base(path) == estate.FileName
}

// withCurrentFolder adds "." to a command line that lacks ENV, if that folder is an environment. A line that is
// complete stays as it is, so that a misspelt path never means this folder.
func withCurrentFolder(args []string) []string {
	if !isEnvironment(".") {
		return args
	}
	cmd, rest, err := Commands().Find(args)
	if err != nil || cmd.ParseFlags(rest) != nil || !lacksEnvironment(cmd) {
		return args
	}
	return slices.Concat(strings.Fields(cmd.CommandPath())[1:], []string{"."}, rest)
}

func lacksEnvironment(cmd *cobra.Command) bool {
	given := cmd.Flags().Args()
	switch {
	case !strings.Contains(cmd.Use, " ENV"), slices.Contains(needEnvironment, cmd.CommandPath()):
		return false
	case len(given) == 0:
		return true
	case given[0] == "" || isEnvironment(given[0]):
		return false
	case strings.Contains(cmd.Use, "[-- "):
		return cmd.ArgsLenAtDash() == 0
	}
	return cmd.ValidateArgs(given) != nil && cmd.ValidateArgs(append([]string{"."}, given...)) == nil
}

// repeatedFlags names the flags that take one value, and got different ones.
func repeatedFlags(args []string) (names []string) {
	cmd, rest, err := Commands().Find(args)
	if err != nil {
		return nil
	}
	cmd.Flags().AddFlagSet(cmd.InheritedFlags())

	last := map[string]string{}
	_ = cmd.Flags().ParseAll(rest, func(f *pflag.Flag, value string) error {
		before, repeated := last[f.Name]
		if repeated && before != value && !handlesRepeats(f.Value) && !slices.Contains(names, f.Name) {
			names = append(names, f.Name)
		}
		last[f.Name] = value
		return nil
	})
	return names
}

func handlesRepeats(v pflag.Value) bool {
	switch v.(type) {
	case pflag.SliceValue, *choiceValue, commaList:
		return true
	}
	return v.Type() == "stringToString"
}

// commaList is a text flag whose repetitions are joined with commas.
type commaList struct{ pflag.Value }

func (l commaList) Set(text string) error {
	if before := l.String(); before != "" {
		text = before + "," + text
	}
	return l.Value.Set(text)
}
