package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/restore"
	"bastide/internal/outcome"
)

// describeRestored is the result of a restore of the whole cluster.
func describeRestored(r restore.Restored) string {
	text := fmt.Sprintf("every control plane node has the data of the snapshot %s, which was %s old; the restore took %s",
		r.Snapshot, seconds(r.AgeMS), seconds(r.TookMS))
	p := r.Point
	if p == nil {
		return text
	}
	text += fmt.Sprintf("\n%s came back with it; all data is from within %s after %s UTC",
		points.Describe(p.Volumes, p.Databases), seconds(p.WindowMS), r.Taken.UTC().Format(time.DateTime))
	if p.Undo != "" {
		text += "\nto undo the restore: " + p.Undo
	}
	for _, k := range p.Kept {
		text += fmt.Sprintf("\nkept %s, for %s euros a month; to delete it: %s", k.What, k.Monthly.Euros(2), k.Delete)
	}
	for _, duty := range p.Duties {
		text += "\nfor you to do: " + duty
	}
	return text
}

// restoresDatabase gives restore the flag for one database. With it, restore never changes the cluster.
func (a *app) restoresDatabase(cmd *cobra.Command, o *restore.Options) *cobra.Command {
	flags := cmd.Flags()
	flags.StringVar(&o.Database, "database", "", "restore only this managed database, from --point or the newest point")
	completes(cmd, "database")
	other := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !flags.Changed("database") || flags.Changed("point") && o.Point == "" { // which the other refuses
			return other(cmd, args)
		}
		for _, flag := range []string{"snapshot", "at", "file", "no-digest", "from", "lost", "namespace", "partial",
			"print", "show-secrets", "rebuild"} {
			if flags.Changed(flag) {
				return outcome.Refuse("nothing was restored", "--"+flag+" does not go with --database",
					"leave it out; --point chooses the data")
			}
		}
		return a.in(cmd.Context(), args[0], changesPoints, func(ctx context.Context, s operation.Env) error {
			r, err := restore.Database(ctx, s, *o)
			if err != nil {
				return err
			}
			text := "the database " + r.Database + " has the content of the point " + r.Point
			if r.Undo != "" {
				text += "\nto undo the restore: " + r.Undo
			}
			a.ui.Result("database-restored", text, r)
			return nil
		})
	}
	return cmd
}
