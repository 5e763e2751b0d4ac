package cli

import (
	"context"

	"github.com/spf13/cobra"

	"bastide/internal/command/backup/check"
	"bastide/internal/operation"
	"bastide/internal/secrets"
)

func (a *app) backupCheckCommand() *cobra.Command {
	var from string
	cmd := a.reports(&cobra.Command{
		Use:   "check ENV [ID]",
		Args:  cobra.RangeArgs(1, 2),
		Short: "Check a restore point or its off-site copy, without touching live data",
		Long: `Check a restore point: open its etcd snapshot, check that Scaleway reports its volume
snapshots as usable, and load each dump into a scratch database. An off-site copy is
read in full. The result is recorded, and status reports it.

Without an ID, the newest restore point is checked. Undo points, which a restore takes
before it replaces data, are skipped.

The exit code is 1 if a part fails the check, and 4 if a part could not be checked.`,
		Example: "  bastide backup check envs/staging\n  bastide backup check envs/staging --from replica",
		RunE: a.with(changesPoints, func(ctx context.Context, s operation.Env) error {
			of, err := check.From(from)
			if err != nil {
				return err
			}
			id := ""
			if len(a.args) > 1 {
				id = a.args[1]
			}
			r, err := check.Run(ctx, s, of, id)
			if r.ID == "" {
				return err
			}
			a.ui.Result("point-check", r.Text(), r)
			if err != nil {
				a.Notice("warning: this result was not recorded, so status will not show it: " + err.Error())
			}
			return r.Err()
		}),
	})
	cmd.Flags().StringVar(&from, "from", secrets.FromStore,
		"store for a restore point, or replica for its off-site copy")
	completes(cmd, "from", secrets.FromStore, secrets.FromReplica)
	return cmd
}
