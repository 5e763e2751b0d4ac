package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// habits are commands of other tools, with what does their job here.
var habits = []struct {
	words []string
	do    advice.Advice
}{
	{[]string{"apply", "create", "install", "deploy", "provision", "sync", "scale"},
		advice.Run(advice.Up(), "creates or changes the estate as its file says")},
	{[]string{"delete", "down", "remove", "rm", "uninstall", "teardown"},
		advice.Run(advice.Bastide("destroy", advice.Env), "deletes the whole estate").
			And(advice.Sayf("to delete a part, take it out of the file and run `%s`", advice.Up()))},
	{[]string{"ssh", "shell", "exec", "connect", "tunnel", "talosctl"},
		advice.Sayf("Talos has no SSH and no shell; ask a node with a command such as `%s`", advice.Talosctl("dmesg"))},
	{[]string{"get", "list", "ls", "describe", "show", "logs", "kubectl"},
		advice.Run(advice.Bastide("status", advice.Env), "shows the estate").
			And(advice.Sayf("for objects of Kubernetes, run a command such as `%s`", advice.Kubectl("get", "pods")))},
}

// refuseHabit names the command that is meant, if a command line begins with a word of another tool.
func refuseHabit(cmd *cobra.Command, args []string) error {
	if cmd.HasParent() || len(args) == 0 {
		return nil
	}
	for _, habit := range habits {
		if slices.Contains(habit.words, args[0]) {
			return outcome.Refuse(fmt.Sprintf("unknown command %q for %q", args[0], cmd.Name()),
				"bastide has another word for that", habit.do)
		}
	}
	return nil
}
