package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/command/access"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

func init() { add("access", kubectl.command, talosctl.command) }

// client is a program that has a command of its own, as a short form of door.
type client struct {
	name     string
	target   string   // what it talks to
	examples []string // its arguments
}

var (
	kubectl = client{name: "kubectl", target: "cluster",
		examples: []string{"get nodes -o wide", "-n shop exec -it deploy/web -- sh"}}
	talosctl = client{name: "talosctl", target: "nodes",
		examples: []string{"-n staging-cp-1 dmesg", "-n staging-cp-1 dashboard"}}
)

const clientHelp = `Run %[1]s with credentials for the estate's %[2]s, and return its exit code. This is
short for bastide door ENV -- %[1]s ARGS.

Everything after ENV goes to %[1]s unchanged, even --help and --output. Put bastide's
own options before ENV.`

func (c client) command(a *app) *cobra.Command {
	example := "bastide " + c.name + " envs/staging "
	cmd := &cobra.Command{
		Use:                   c.name + " ENV [ARGS...]",
		Short:                 "Run " + c.name + " against the estate's " + c.target,
		Long:                  fmt.Sprintf(clientHelp, shell.Word(c.name), c.target),
		Example:               "  " + example + c.examples[0] + "\n  " + example + c.examples[1],
		Args:                  cobra.MinimumNArgs(1),
		DisableFlagsInUseLine: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := os.Stat(args[0]); errors.Is(err, fs.ErrNotExist) {
				return outcome.Refuse("there is no environment "+args[0], "the first argument is the folder with estate.yaml",
					"write it before "+c.name+"'s own arguments, as in: "+example+c.examples[0])
			}
			return enterDoor(cmd.Context(), a, args[0], access.Database{}, slices.Concat([]string{c.name}, args[1:]))
		},
	}
	cmd.Flags().SetInterspersed(false)
	return cmd
}
