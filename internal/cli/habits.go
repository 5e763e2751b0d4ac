package cli

import (
	"fmt"
	"slices"
	"strings"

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
	{[]string{"ssh", "shell", "exec", "connect", "tunnel"},
		advice.Sayf("Talos has no SSH and no shell; ask a node with a command such as `%s`", advice.Talosctl("dmesg"))},
	{[]string{"get", "list", "ls", "describe", "show", "logs"},
		advice.Run(advice.Bastide("status", advice.Env), "shows the estate").
			And(advice.Sayf("for objects of Kubernetes, run a command such as `%s`", advice.Kubectl("get", "pods")))},
	{[]string{"state", "refresh", "drift"},
		advice.Sayf("there is no state file; `%s` compares the file with what exists", advice.Bastide("plan", advice.Env))},
	{[]string{"force-unlock"}, advice.Run(advice.Bastide("unlock", advice.Env), "shows the lock, and how to remove it")},
	{[]string{"workspace"}, advice.Sayf("each environment is a folder; `%s` writes another one",
		advice.Bastide("init", "DIR", "--extends", advice.Env))},
	{[]string{"taint"}, advice.Sayf("write taints into a pool of the file; to create a node again, run `%s`",
		advice.Bastide("node", "replace", advice.Env, "NODE"))},
	{[]string{"drain", "cordon", "uncordon", "node drain"},
		advice.Sayf("bastide drains a node when it reboots or removes it; `%s` only keeps new pods away",
			advice.Bastide("node", "cordon", advice.Env, "NODE"))},
	{[]string{"node get", "node describe"},
		advice.Run(advice.Bastide("node", "list", advice.Env), "lists the nodes")},
	{[]string{"node add", "node create", "node remove", "node delete", "node rm"},
		advice.Sayf("change the pool's count in the file, and run `%s`", advice.Up())},
	{[]string{"backup restore", "etcd restore"},
		advice.Run(advice.Bastide("restore", "--help"), "lists what can be restored")},
}

// refuseHabit names the command that is meant, if a command line begins with a word of another tool.
func refuseHabit(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}

	words := strings.Join(append(strings.Fields(cmd.CommandPath())[1:], args[0]), " ")
	for _, habit := range habits {
		if slices.Contains(habit.words, words) {
			return outcome.Refuse(fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath()),
				"bastide has another word for that", habit.do)
		}
	}
	return nil
}

// flagHabits are flags of other tools, with bastide's own.
var flagHabits = map[string]string{"auto-approve": "yes", "detailed-exitcode": "exit-code", "json": "output json"}

// flagHint begins the advice for an unknown flag, if the command has another for that job. Terraform's have one dash.
func flagHint(cmd *cobra.Command, unknown error) string {
	for theirs, ours := range flagHabits {
		if strings.HasSuffix(unknown.Error(), "-"+theirs) && cmd.Flag(strings.Fields(ours)[0]) != nil {
			return "use --" + ours + "; "
		}
	}
	return ""
}
