package cli

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/command/access"
	"bastide/internal/outcome"
)

func init() { add("access", kubectlCommand) }

func kubectlCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "kubectl ENV [ARGS...]",
		Short: "Run kubectl against the estate's cluster",
		Long: `Run kubectl with credentials for the estate's cluster, and return its exit code. This is
short for bastide door ENV -- kubectl ARGS.

Everything after ENV goes to kubectl unchanged, even --help and --output. Put bastide's
own options before ENV.`,
		Example: `  bastide kubectl envs/staging get nodes -o wide
  bastide kubectl envs/staging -n shop exec -it deploy/web -- sh`,
		Args:                  cobra.MinimumNArgs(1),
		DisableFlagsInUseLine: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := os.Stat(args[0]); errors.Is(err, fs.ErrNotExist) {
				return outcome.Refuse("there is no environment "+args[0], "the first argument is the folder with estate.yaml",
					"write it before kubectl's own arguments, as in: bastide kubectl envs/staging get nodes")
			}
			return enterDoor(cmd.Context(), a, args[0], access.Database{}, slices.Concat([]string{"kubectl"}, args[1:]))
		},
	}
	cmd.Flags().SetInterspersed(false)
	return cmd
}
