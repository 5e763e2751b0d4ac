package cli

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/ui"
)

// copyList is the JSON output of backup list --from replica.
type copyList struct {
	Estate string            `json:"estate"`
	Copies []offsite.Summary `json:"copies"`
}

func (a *app) backupCopyCommand() *cobra.Command {
	return a.reports(&cobra.Command{
		Use:   "copy ENV [ID]",
		Args:  cobra.RangeArgs(1, 2),
		Short: "Write an off-site copy of a restore point",
		Long: `Write an off-site copy of a restore point, including its volumes and databases, to the
bucket that is set in store.replica. All data passes through this machine, which
encrypts it. Afterwards, old off-site copies are deleted according to backup.copies.

Without an ID, the command finishes an interrupted copy or, if there is none, copies the
newest complete restore point. It works without a running cluster, and other commands can
run at the same time.`,
		Example: "  bastide backup copy envs/staging",
		RunE: a.with(changesPoints, func(ctx context.Context, s operation.Env) error {
			id := ""
			if len(a.args) > 1 {
				id = a.args[1]
			}
			made, err := offsite.Create(ctx, s.Session, id)
			if err == nil {
				a.ui.Result("point-copy", fmt.Sprintf("the replica has the restore point %s: etcd, and %s of %s", made.ID,
					copySize(made), points.Describe(made.Volumes, made.Databases)), made)
			}
			return err
		}),
	})
}

func copySize(c offsite.Summary) string { return fmt.Sprintf("%.1f GB", float64(c.Size)/1e9) }

func (a *app) listCopies(ctx context.Context, s operation.Env) error {
	all, err := offsite.Read(ctx, s.Session)
	if err != nil {
		return err
	}
	t := ui.Table{Kind: "point-copies", Columns: []string{"id", "age", "state", "volumes", "databases", "size", "why"},
		Empty: "the replica has no restore point of " + s.Estate.Name}
	for _, c := range all {
		t.Rows = append(t.Rows, []string{c.ID, ui.Age(c.Taken), stateWord(c.State), strconv.Itoa(c.Volumes),
			strconv.Itoa(c.Databases), copySize(c), c.Why})
	}
	a.ui.Tables("point-copies", copyList{s.Estate.Name, all}, t)
	return nil
}
