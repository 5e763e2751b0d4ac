package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/backup/points"
	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// pointList is the JSON output of backup list.
type pointList struct {
	Estate string      `json:"estate"`
	Points points.List `json:"points"`
}

const outsidePoints = "buckets or data on the nodes' disks"

var changesPoints = session.Config{Need: estate.Running, Writes: true}

func init() { add("recover", (*app).backupCommand) }

func (a *app) backupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up etcd, volumes and databases as restore points",
		Long: `A restore point is bastide's backup. It contains an etcd snapshot, a volume snapshot for
each claim and, with backup.postgres, a dump of each managed database. It can also have
an off-site copy, in the bucket that is set in store.replica.

Use these commands to back up your applications' data, and bastide restore to restore
it. bastide etcd handles only etcd snapshots, which contain the Kubernetes objects, but
not the data in volumes or databases.`,
	}
	cmd.AddCommand(a.backupCreateCommand(), a.backupCopyCommand(), a.backupCheckCommand(), a.backupListCommand(),
		pointViewer{a}.command(), a.backupDeleteCommand())
	return cmd
}

func (a *app) backupCreateCommand() *cobra.Command {
	return a.reports(env(&cobra.Command{
		Use:   "create ENV",
		Short: "Take a restore point: an etcd snapshot and snapshots of all volumes",
		Long: `Take a restore point: an etcd snapshot, and a volume snapshot for each claim in that
etcd snapshot. Pods keep running. Afterwards, old restore points are deleted according
to backup.points.

The file must set backup.volumes. With backup.postgres, the restore point also includes
a dump of each managed database.

If a volume snapshot fails, the restore point is partial: it includes the other volumes,
and the command exits with 1.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide backup create envs/staging",
		RunE: a.with(changesPoints, func(ctx context.Context, s operation.Env) error {
			p, err := restorepoint.Create(ctx, s)
			if p.ID != "" {
				a.ui.Result("point", describePoint(p, a.simulated.Load()), p)
			}
			return err
		}),
	}))
}

func pointSize(p points.Point) string { return words.GB(p.Size()) }

func describePoint(p points.Point, simulated bool) string {
	text := fmt.Sprintf("took the restore point %s: an etcd snapshot and %s (%s)\n",
		p.ID, words.Count(len(p.Volumes), "volume snapshot"), pointSize(p))
	text += fmt.Sprintf("keeping it costs %s euros a month%s\n", p.Monthly.Euros(2), ui.Mark(simulated))
	for _, l := range p.LeftOut {
		text += fmt.Sprintf("left out %s: %s\n", l.Name(), l.Why)
	}
	if len(p.Databases) == 0 {
		return text + "the restore point does not back up managed databases, " + outsidePoints
	}
	return text + "it includes " + words.Count(len(p.Databases), "database") + " (" + databaseNames(p) +
		"), but not " + outsidePoints
}

func databaseNames(p points.Point) string {
	var names []string
	for _, db := range p.Databases {
		names = append(names, db.Name)
	}
	return strings.Join(names, ", ")
}

func (a *app) backupListCommand() *cobra.Command {
	var from, namespace string
	var cmd *cobra.Command
	cmd = env(&cobra.Command{
		Use:   "list ENV",
		Short: "List the restore points, oldest first",
		Long: `List the restore points, oldest first.

  ID            the name of the restore point, for backup show and restore
  STATE         complete, partial (a part failed), broken (a part was lost
                later), unfinished, or unreachable (a part is in a lost zone)
  SIZE          the size of its volumes
  SAVED WITHIN  how long it took to save all parts; their data can differ in
                age by that much
  DATABASES     the managed databases that it includes

A second table lists the undo points, in which a restore saved the data that it
replaced. In JSON, the state of a complete restore point is "whole".

With --from replica, the off-site copies are listed instead.

With --namespace, the command lists the restore points, off-site copies and volumes that
still have data of a namespace, also of a deleted one. What may be that namespace's is
listed as "maybe", and the command fails if anything cannot be read, so an empty list
shows that its volumes are erased. Its objects remain in etcd snapshots until those
expire. Database dumps are listed if the file gives the namespace a login. This needs a
running cluster.`,
		Example: "  bastide backup list envs/staging\n  bastide backup list envs/staging --namespace acme",
		RunE: a.with(session.Config{Need: estate.Running}, func(ctx context.Context, s operation.Env) error {
			if cmd.Flags().Changed("namespace") { // also if a script's variable is empty
				return listRemains(ctx, s.Session, a.ui, namespace)
			}
			if from == secrets.FromReplica {
				return a.listCopies(ctx, s)
			}
			if from != secrets.FromStore {
				return outcome.Refuse("no restore point was read", "--from does not know "+from,
					"use --from store or --from replica")
			}
			all, err := points.Read(ctx, s.Session)
			if err == nil {
				a.ui.Tables("points", pointList{s.Estate.Name, all}, pointTables(s.Estate.Name, all)...)
			}
			return err
		}),
	})
	cmd.Flags().StringVar(&from, "from", secrets.FromStore,
		"store for restore points, or replica for their off-site copies")
	completes(cmd, "from", secrets.FromStore, secrets.FromReplica)
	cmd.Flags().StringVar(&namespace, "namespace", "", "list what still has data of this namespace")
	cmd.MarkFlagsMutuallyExclusive("from", "namespace")
	return cmd
}

func pointTables(name string, all points.List) []ui.Table {
	t := ui.Table{Kind: "points", Columns: []string{"id", "age", "state", "volumes", "size", "saved within",
		"euros a month", "databases"}, Empty: name + " has no restore point"}
	lacks := ui.Table{Kind: "left-out", Title: "what they lack", Columns: []string{"id", "claim", "why"}}
	undos := ui.Table{Kind: "undo-points", Title: "undo points",
		Columns: []string{"id", "has the data from before the restore of"}}
	for _, p := range all {
		t.Rows = append(t.Rows, []string{p.ID, ui.Age(p.Taken), stateWord(p.State), strconv.Itoa(len(p.Volumes)),
			pointSize(p), p.Window().String(), p.Monthly.Euros(2), databaseNames(p)})
		if p.Undoes.Point != "" {
			undos.Rows = append(undos.Rows, []string{p.ID, p.Undoes.Point})
		}
		if p.State == points.Broken || p.State == points.Unreachable {
			lacks.Rows = append(lacks.Rows, []string{p.ID, "-", p.Why})
		}
		for _, l := range p.LeftOut {
			lacks.Rows = append(lacks.Rows, []string{p.ID, l.Name(), l.Why})
		}
	}

	details := slices.DeleteFunc([]ui.Table{undos, lacks}, func(t ui.Table) bool { return len(t.Rows) == 0 })
	return append([]ui.Table{t}, details...)
}

// stateWord is a state as the text says it. The JSON keeps its own words.
func stateWord(s points.State) string {
	if s == points.Whole {
		return "complete"
	}
	return string(s)
}

func (a *app) backupDeleteCommand() *cobra.Command {
	return a.asks(a.owner.addFlag(&cobra.Command{
		Use:   "delete ENV ID",
		Args:  cobra.ExactArgs(2),
		Short: "Delete a restore point",
		Long: `Delete a restore point: its volume snapshots, its etcd snapshot and its record. This
works without a running cluster.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide backup delete envs/staging 2026-12-24T06:00:00Z",
		RunE: a.with(changesPoints, func(ctx context.Context, s operation.Env) error {
			err := restorepoint.Delete(ctx, s, a.args[1])
			if err == nil {
				a.ui.Result("point-deleted", "deleted the restore point "+a.args[1], nil)
			}
			return err
		}),
	}))
}
