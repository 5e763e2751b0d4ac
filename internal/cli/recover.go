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
		Long: `A snapshot of etcd has Kubernetes's objects, but no data of volumes or databases. It is
enough to recover a lost control plane.

To protect your applications' data too, use bastide backup. It takes restore points,
which are bastide's backups. Each point includes a snapshot of etcd and has its ID, so
etcd list and backup list both show that ID.`,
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
	cmd.Flags().StringVar(from, "from", secrets.FromStore,
		"where to read: store (the estate's bucket) or replica (the off-site bucket)")
	completes(cmd, "from", secrets.FromStore, secrets.FromReplica)
}

func describe(s backup.Snapshot) string {
	return fmt.Sprintf("%s: %s, revision %d, %d keys", s.ID, megabytes(s.Size), s.Revision, s.Keys)
}

func (a *app) etcdListCommand() *cobra.Command {
	var from string
	cmd := env(&cobra.Command{
		Use:   "list ENV",
		Short: "List the snapshots of etcd, the newest last",
		Long: `List the snapshots of etcd, the newest last. Those of restore points are among them.

  ID        the name of the snapshot, for restore --snapshot
  TAKEN     whether it was scheduled or requested
  DATABASE  the size of etcd's own database, which is known after a check
  REVISION  etcd's count of changes, which is known after a check
  CHECKED   when bastide last decrypted and opened it`,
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

func seconds(ms int64) time.Duration {
	return (time.Duration(ms) * time.Millisecond).Round(time.Second)
}
