package cli

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
)

// counted matches cobra's complaints about the number of arguments.
var counted = regexp.MustCompile(`^(accepts|requires) .*arg\(s\)`)

// wanted says what an argument in a command's usage is.
var wanted = map[string]string{"ENV": "the environment", "OTHER": "the other environment", "DIR": "a folder", "FILE": "a file", "NODE": "a node",
	"NAME": "the add-on", "--": "a command after --", "COMMAND": "a command after --"}

// wrongArguments names the argument that is missing or too much, with the command's first example.
func wrongArguments(cmd *cobra.Command, args []string, err error) string {
	if !counted.MatchString(err.Error()) {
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
	if what, known := wanted[next]; known {
		text = "name " + what
	}
	if example, _, _ := strings.Cut(strings.TrimSpace(cmd.Example), "\n"); example != "" {
		text += ", such as `" + example + "`"
	}
	return text
}
