package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/command/scale"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
)

func init() { add("maintain", (*app).autoscaleCommand) }

func (a *app) autoscaleCommand() *cobra.Command {
	return a.reports(&cobra.Command{
		Use:   "autoscale ENV [-- FLAGS...]",
		Short: "Add and remove workers as the cluster autoscaler decides",
		Long: `Run the Kubernetes cluster-autoscaler on this machine, and create and delete the nodes
that it requests, without confirmation. The autoscaler manages a pool's nodes above
count, up to maxCount. Each change takes the estate's lock. autoscale runs until you
stop it.

cluster-autoscaler must be in PATH. Flags after -- are passed to it.

maintain --every also runs the autoscaler, so you need only one of the two commands. To
run both, pass --no-autoscaler to maintain. The maintenance pod (maintenance.inCluster)
does not autoscale.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide autoscale envs/staging
  bastide autoscale envs/staging -- --scale-down-unneeded-time=30m`,
		Args: envAndFlags,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.autoscaler(args[0], args[1:]).Run(cmd.Context())
		},
	})
}

// envAndFlags takes ENV, and flags for another program after --.
func envAndFlags(cmd *cobra.Command, args []string) error {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		args = args[:dash]
	}
	return cobra.ExactArgs(1)(cmd, args)
}

// autoscaler connects the autoscaler of an environment with the user.
func (a *app) autoscaler(path string, flags []string) scale.Autoscaler {
	return scale.Autoscaler{
		Flags:    flags,
		Log:      a.Err,
		User:     a,
		Load:     func() (*estate.Estate, error) { return a.loadEstate(path) },
		AddTools: addTools,
		Open: func(ctx context.Context, c session.Config, f func(context.Context, operation.Env) error) error {
			return a.in(ctx, path, c, f)
		},
		PrintError: func(err error) { a.ui.Error(err, "") },
	}
}
