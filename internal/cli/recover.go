package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/restore"
	"bastide/internal/operation/secrets"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// snapshotResult is the JSON output for one snapshot.
type snapshotResult struct {
	ID       string     `json:"id"`
	Taken    time.Time  `json:"taken"`
	By       string     `json:"by"`     // requested or scheduled
	Stored   int64      `json:"stored"` // bytes in the bucket
	Checked  *time.Time `json:"checked,omitempty"`
	Size     int64      `json:"size,omitempty"` // bytes of the database
	Revision int64      `json:"revision,omitempty"`
	Keys     int        `json:"keys,omitempty"`
}

func resultOf(s backup.Snapshot) snapshotResult {
	return snapshotResult{s.ID, s.Taken, s.By, s.Stored, s.Checked, s.Size, s.Revision, s.Keys}
}

// snapshotList is the JSON output of etcd list.
type snapshotList struct {
	Estate    string           `json:"estate"`
	Snapshots []snapshotResult `json:"snapshots"`
}

func init() { add("recover", (*app).etcdCommand, (*app).restoreCommand) }

func (a *app) etcdCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "etcd",
		Short: "Take, list and check snapshots of etcd, or defragment it",
	}
	cmd.AddCommand(a.etcdSnapshotCommand(), a.etcdListCommand(), a.etcdCheckCommand(), a.etcdDefragCommand())
	return cmd
}

func (a *app) etcdSnapshotCommand() *cobra.Command {
	return a.reports(env(&cobra.Command{
		Use:   "snapshot ENV",
		Short: "Take a snapshot of etcd into the estate's bucket",
		Long: `Take a snapshot of etcd now. A healthy member sends it. bastide checks it, encrypts it
for secrets.recipients, writes it to the estate's bucket, reads it back and opens it.

It works while another command changes the estate.`,
		Example: "  bastide etcd snapshot envs/staging",
		RunE: a.with(session.Config{Need: estate.Running, Writes: true}, func(ctx context.Context, s operation.Env) error {
			snap, err := backup.Take(ctx, s.Session)
			if err == nil {
				a.ui.Result("snapshot", "took the snapshot "+describe(snap), resultOf(snap))
			}
			return err
		}),
	}))
}

func (a *app) etcdCheckCommand() *cobra.Command {
	var from string
	cmd := &cobra.Command{
		Use:   "check ENV [ID]",
		Args:  cobra.RangeArgs(1, 2),
		Short: "Download a snapshot of etcd, decrypt it and open it",
		Long: `Download a snapshot of etcd, decrypt it and open it, as a restore does. Without an ID it
checks the newest one.`,
		Example: "  bastide etcd check envs/staging\n  bastide etcd check envs/staging 2026-12-24T06:00:00Z",
		RunE: a.with(session.Config{Need: estate.Running, Writes: true}, func(ctx context.Context, s operation.Env) error {
			bucket, err := backup.Open(s.Session, from)
			if err != nil {
				return err
			}
			id := "" // the newest snapshot
			if len(a.args) > 1 {
				id = a.args[1]
			}
			snap, err := bucket.Check(ctx, id)
			if err == nil {
				a.ui.Result("snapshot", "good: "+describe(snap), resultOf(snap))
			}
			return err
		}),
	}
	fromFlag(cmd, &from)
	return a.reports(cmd)
}

// fromFlag lets a command read snapshots from the replica.
func fromFlag(cmd *cobra.Command, from *string) {
	cmd.Flags().StringVar(from, "from", secrets.FromStore, "read the snapshots in store (the estate's bucket) or replica")
	completes(cmd, "from", secrets.FromStore, secrets.FromReplica)
}

func describe(s backup.Snapshot) string {
	return fmt.Sprintf("%s: %s, revision %d, %d keys", s.ID, megabytes(s.Size), s.Revision, s.Keys)
}

func (a *app) etcdListCommand() *cobra.Command {
	var from string
	cmd := env(&cobra.Command{
		Use:     "list ENV",
		Short:   "List the snapshots of etcd, the newest last",
		Example: "  bastide etcd list envs/staging",
		RunE: a.with(session.Config{Need: estate.Running}, func(ctx context.Context, s operation.Env) error {
			bucket, err := backup.Open(s.Session, from)
			if err != nil {
				return err
			}
			all, err := bucket.List(ctx)
			if err != nil {
				return err
			}
			t := ui.Table{Kind: "snapshots", Columns: []string{"id", "age", "taken", "database", "revision", "checked"},
				Empty: s.Estate.Name + " has no snapshot of etcd"}
			list := snapshotList{s.Estate.Name, []snapshotResult{}}
			for _, v := range all {
				list.Snapshots = append(list.Snapshots, resultOf(v))
				row := []string{v.ID, ui.Age(v.Taken), v.By, "-", "-", "never"}
				if v.Good() {
					row = append(row[:3], megabytes(v.Size), strconv.FormatInt(v.Revision, 10), ui.Age(*v.Checked)+" ago")
				} else if v.Bad != "" {
					row[5] = "bad"
				}
				t.Rows = append(t.Rows, row)
			}
			a.ui.Tables("snapshots", list, t)
			return nil
		}),
	})
	fromFlag(cmd, &from)
	return cmd
}

func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }

func (a *app) restoreCommand() *cobra.Command {
	o := restore.Options{Restored: func(r restore.Restored) {
		a.ui.Result("restored", describeRestored(r), r)
	}, CameBack: func() {
		a.ui.Result("came-back",
			"the cluster came back with its own data, so nothing was restored; to take it back to a snapshot, "+
				"name one with --snapshot", nil)
	}}
	cmd := a.converges(env(&cobra.Command{
		Use:   "restore ENV",
		Short: "Restore the cluster, or one namespace, from a snapshot of etcd",
		Long: `Bring the cluster back. If etcd has lost its quorum, restore goes on with the newest data
that there is: that of a member, of a disk that is left, or of a snapshot. If the cluster
comes back on the way, it ends there. If etcd works, or you name a snapshot, it takes the
cluster back to that snapshot.

restore shows one plan, and asks once. It creates what is missing, saves the newest data
in the estate's bucket and reads it back. Then it resets the control plane nodes, so you
type the estate's name, or give it with --confirm. You can stop or kill it at any moment:
run it again and it continues. Once it has said that every control plane node has the
data, another restore begins from the start.

With --point, volumes and databases go back too. The workers are off meanwhile, and the
present state becomes a point of its own, with which you can undo the restore. --database
takes only one database back. Each dump is first tried in a scratch database.

With --namespace, the cluster goes on. restore creates what that namespace lacks, from the
newest snapshot that has it. Its claims get their data from a restore point.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide restore envs/staging\n" +
			"  bastide restore envs/staging --at 2026-12-24T12:00\n" +
			"  bastide restore envs/staging --point 2026-12-24T06:00:00Z\n" +
			"  bastide restore envs/staging --namespace shop\n" +
			"  bastide restore envs/staging --file etcd.db",
		RunE: a.with(session.Config{Writes: true, Patience: longWait}, func(ctx context.Context, s operation.Env) error {
			o.Confirmed = a.typed != ""
			for _, node := range o.Lost { // restore announces its own, shorter wait for these
				a.waiting.Store(node, true)
			}
			return a.verdict(restore.Run(ctx, s, o))
		}),
	}))
	cmd.Flags().StringVar(&o.ID, "snapshot", "", "ID of a snapshot, as etcd list shows it (default: the newest)")
	cmd.Flags().StringVar(&o.Point, "point", "", "ID of a restore point, as backup list shows it, or latest")
	completes(cmd, "point")
	cmd.Flags().StringVar(&o.Rebuild, "rebuild", "",
		"build a lost estate in the file's new place, from the replica; give the name of its old bucket")
	completes(cmd, "rebuild")
	cmd.Flags().StringVar(&o.At, "at", "",
		"restore the newest snapshot of before this time, such as 2026-12-24T12:00 (UTC)")
	cmd.Flags().StringVar(&o.File, "file", "", "restore a file that destroy or talosctl etcd snapshot wrote")
	cmd.Flags().BoolVar(&o.NoDigest, "no-digest", false,
		"with --file: it is a copy from a member's disk, so it lacks etcd's digest")
	cmd.Flags().StringSliceVar(&o.Lost, "lost", nil,
		"control plane node to go on without: its server is deleted, and its disks are set aside")
	completesFrom(cmd, "lost", nodeNames)
	fromFlag(cmd, &o.From)
	cmd.Flags().BoolVar(&o.Unsaved, "no-last-snapshot", false,
		"go on even if the present data cannot be saved, and do not try its dumps")
	cmd.Flag("yes").Usage = "do not ask, unless data of etcd would be deleted"
	cmd.Flags().StringVar(&a.typed, "confirm", "", "the estate's name, instead of typing it")
	return a.restoresDatabase(a.restoresNamespace(cmd, &o), &o)
}

func seconds(ms int64) time.Duration {
	return (time.Duration(ms) * time.Millisecond).Round(time.Second)
}
