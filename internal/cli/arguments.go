package cli

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

// argumentCountError matches cobra's complaints about the number of arguments.
var argumentCountError = regexp.MustCompile(`^(accepts|requires) .*arg\(s\)`)

// argumentNames say in words what the placeholders in a command's usage stand for.
var argumentNames = map[string]string{"ENV": "the environment", "OTHER": "the other environment", "DIR": "a folder",
	"FILE": "a file", "NODE": "a node",
	"NAME": "the add-on", "--": "a command after --", "COMMAND": "a command after --"}

// wrongArguments names the argument that is missing or too much, with the command's first example.
func wrongArguments(cmd *cobra.Command, args []string, err error) string {
	if !argumentCountError.MatchString(err.Error()) {
		return err.Error()
	}
	usage := strings.Fields(cmd.Use)[1:]
	if len(args) > len(usage) {
		return "there is an argument too many: " + args[len(usage)]
	}
	if len(args) == len(usage) {
		return err.Error()
	}
	next := strings.Trim(usage[len(args)], "[].")
	text := "name " + next
	if what, known := argumentNames[next]; known {
		text = "name " + what
	}
	if example, _, _ := strings.Cut(strings.TrimSpace(cmd.Example), "\n"); example != "" {
		text += ", such as `" + example + "`"
	}
	return text
}
