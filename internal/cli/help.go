package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

const introduction = `bastide creates, runs and destroys Kubernetes clusters on Talos Linux at
Scaleway. One file describes an estate: a cluster, and all that it needs there.

First steps:
  bastide init demo                       # write demo/estate.yaml and its keys
  bastide rehearse demo                   # try it for free, without an account
  bastide iam demo                        # print commands that create API keys
  bastide up demo                         # see the price, and create it
  bastide door demo -- kubectl get nodes  # use the cluster

Most commands take ENV, an environment: the folder with estate.yaml, here demo.`

const exitCodes = `Exit codes:
  0    done, or nothing to do
  1    failed: something was tried and did not work
  2    plan --exit-code found changes
  3    refused: the input or a precondition is wrong, and nothing was changed
  4    unknown: something could not be checked, and nothing was changed
  130  interrupted`

// everyday are the commands that the overview shows with their summaries, in the order of their use.
var everyday = []string{
	"init", "rehearse", "iam", "plan", "up", "status", "door", "upgrade", "node", "backup", "restore", "destroy",
}

// helpWithOverview makes the overview the help of bastide itself. Its commands get commandHelp.
func helpWithOverview(root *cobra.Command) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		if cmd.HasParent() {
			cmd.Print(commandHelp(cmd))
			return
		}
		cmd.Print(overview(cmd))
	})
}

func overview(root *cobra.Command) string {
	return introduction + "\n" +
		"\nEveryday commands:\n" + everydayCommands(root) +
		"\nMore commands:\n" + otherCommands(root) +
		"\nFlags:\n" + root.LocalFlags().FlagUsagesWrapped(helpWidth) +
		"\n" + exitCodes + "\n" +
		"\nRun \"bastide COMMAND --help\" for a command's flags and examples.\n"
}

func everydayCommands(root *cobra.Command) string {
	lines := make([]string, len(everyday))
	for _, c := range root.Commands() {
		if i := slices.Index(everyday, c.Name()); i >= 0 {
			lines[i] = fmt.Sprintf("  %-9s %s\n", c.Name(), c.Short)
		}
	}
	return strings.Join(lines, "")
}

// otherCommands has a line for each group, with the names of its commands that are not everyday ones.
func otherCommands(root *cobra.Command) string {
	names := map[string][]string{}
	for _, c := range root.Commands() {
		if !c.Hidden && !slices.Contains(everyday, c.Name()) {
			names[c.GroupID] = append(names[c.GroupID], c.Name())
		}
	}
	var lines strings.Builder
	for _, g := range groups {
		fmt.Fprintf(&lines, "  %-18s %s\n", g.topic+":", strings.Join(names[g.id], ", "))
	}
	return lines.String()
}
