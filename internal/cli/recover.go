package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/backup"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/secrets"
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
		Short: "Take, list and check etcd snapshots, or defragment etcd",
		Long: `An etcd snapshot contains the Kubernetes objects, but not the data in volumes or
databases. It is enough to recover a lost control plane.

To back up your applications' data too, take restore points with bastide backup. Each
restore point includes an etcd snapshot and shares its ID, so that ID appears in both
etcd list and backup list.`,
	}
	cmd.AddCommand(a.etcdSnapshotCommand(), a.etcdListCommand(), a.etcdCheckCommand(), a.etcdDefragCommand())
	return cmd
}

func (a *app) etcdSnapshotCommand() *cobra.Command {
	return a.reports(env(&cobra.Command{
		Use:   "snapshot ENV",
		Short: "Take an etcd snapshot, and store it in the estate's bucket",
		Long: `Take an etcd snapshot from a healthy member now. bastide checks the snapshot, encrypts
it to secrets.recipients, and uploads it to the estate's bucket. It then reads the
snapshot back and opens it.

You can run this command while another run is changing the estate.`,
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
		Short: "Check that an etcd snapshot can be downloaded, decrypted and opened",
		Long: `Download, decrypt and open an etcd snapshot, as a restore does. Without an ID, the
newest etcd snapshot is checked.`,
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
		Short: "List the etcd snapshots, oldest first",
		Long: `List the etcd snapshots, oldest first, including those that belong to restore points.

  ID        the name of the snapshot, for restore --snapshot
  TAKEN     whether it was scheduled or requested
  DATABASE  the size of the etcd database, known only after a check
  REVISION  the etcd revision, which counts changes, known only after a check
  CHECKED   when bastide last decrypted and opened the snapshot`,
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
				Empty: s.Estate.Name + " has no etcd snapshot"}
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
