package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
)

const introduction = `bastide creates, runs and destroys Kubernetes clusters on Talos Linux at
Scaleway. One file describes an estate: a cluster, and all that it needs there.

First steps:
  bastide init demo               # write demo/estate.yaml and its keys
  bastide rehearse demo           # try it for free, without an account
  bastide iam demo                # print commands that create API keys
  bastide up demo                 # see the price, and create it
  bastide kubectl demo get nodes  # use the cluster

Three checks:
  rehearse  Before a change: try it in a simulated region
  status    Daily: see whether all is well, and how to fix what is not
  doctor    Occasionally: look for risks, such as a quota that is too tight`

const moreHelp = `Most commands take ENV, the folder with estate.yaml. For more help:
  bastide help COMMAND  # its flags and examples
  bastide help all      # all commands, their common flags and the exit codes
  bastide help manual   # the manual, with the pages that messages cite`

const exitCodes = `Exit codes:
  0    done, or nothing to do
  1    failed: something was tried and did not work
  2    plan --exit-code found changes
  3    refused: the input or a precondition is wrong, and nothing was changed
  4    unknown: something could not be checked, and nothing was changed
  130  interrupted`

// everyday are the commands that the overview shows with their summaries, in the order of their use.
var everyday = []string{"plan", "up", "door", "upgrade", "node", "backup", "restore", "destroy"}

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
	return introduction + "\n\nEveryday commands:\n" + everydayCommands(root) + "\n" + moreHelp + "\n"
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

// allCommands is the text of help all.
func allCommands(root *cobra.Command) string {
	var sections []string
	for _, group := range root.Groups() {
		members := slices.DeleteFunc(slices.Clone(root.Commands()), func(c *cobra.Command) bool {
			return c.GroupID != group.ID
		})
		sections = append(sections, group.Title+"\n"+commandList(members))
	}

	flags := "Flags:\n" + flagList(root.LocalFlags())
	return strings.Join(append(sections, flags, exitCodes+"\n"), "\n")
}

// strictHelp gives `help` its topics, and makes it refuse unknown ones. Cobra's own help prints the general usage and
// succeeds.
func strictHelp(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	for _, help := range root.Commands() {
		if help.Name() == "help" {
			help.Use = "help [COMMAND | all | manual | changelog | docs/PAGE.md[#SECTION]]"
			help.Short = "Show a command's help, all commands, or a page of the manual"
			help.Long = ""
			help.RunE = showHelp
		}
	}
}

func showHelp(cmd *cobra.Command, args []string) error {
	topic, unknown, err := cmd.Root().Find(args)
	switch {
	case err == nil && len(unknown) == 0:
		topic.InitDefaultHelpFlag()
		return topic.Help()
	case len(args) > 1:
		return outcome.Refuse(fmt.Sprintf("unknown command %q for %q", unknown[0], topic.CommandPath()),
			"there is no help for it", "see "+topic.CommandPath()+" --help")
	}

	text, err := helpOnTopic(cmd.Root(), args[0], pageWidth(cmd.OutOrStdout()))
	if err != nil {
		return err
	}
	cmd.Print(text)
	return nil
}

// helpOnTopic returns the help for a word that is no command.
func helpOnTopic(root *cobra.Command, topic string, width int) (string, error) {
	switch topic {
	case "all":
		root.InitDefaultHelpFlag()
		return allCommands(root), nil
	case "manual", "docs":
		return Manual.index()
	}
	return Manual.cited(topic, width)
}
