package cli

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/session"
	"bastide/internal/store"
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

func resultOf(s store.Snapshot) snapshotResult {
	return snapshotResult{s.ID, s.Taken, s.By, s.Stored, s.Checked, s.Size, s.Revision, s.Keys}
}

// snapshotList is the JSON output of etcd list.
type snapshotList struct {
	Estate    string           `json:"estate"`
	Snapshots []snapshotResult `json:"snapshots"`
}

func (a *app) etcdCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "etcd",
		Short: "Take, list and check snapshots of etcd",
	}
	cmd.AddCommand(a.etcdSnapshotCommand(), a.etcdListCommand(), a.etcdCheckCommand())
	return cmd
}

func (a *app) etcdSnapshotCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "snapshot ENV",
		Short: "Take a snapshot of etcd into the estate's bucket",
		Long: `Take a snapshot of etcd now. A healthy member sends it. bastide checks it, encrypts it
for secrets.recipients, writes it to the estate's bucket, reads it back and opens it.

It works while another command changes the estate.`,
		Example: "  bastide etcd snapshot envs/staging",
		RunE: a.with(session.Config{Need: estate.Running, Writes: true, Patience: shortWait}, func(ctx context.Context, s *session.Session) error {
			snap, err := s.TakeSnapshot(ctx)
			if err == nil {
				a.ui.Result("snapshot", "took the snapshot "+describe(snap), resultOf(snap))
			}
			return err
		}),
	})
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
		RunE: func(cmd *cobra.Command, args []string) error {
			id := ""
			if len(args) == 2 {
				id = args[1]
			}
			return a.with(session.Config{Need: estate.Running, Writes: true}, func(ctx context.Context, s *session.Session) error {
				if err := s.ReadSnapshotsFrom(from); err != nil {
					return err
				}
				snap, err := s.FindSnapshot(ctx, id)
				if err == nil {
					snap, err = s.CheckSnapshot(ctx, snap)
				}
				if err == nil {
					a.ui.Result("snapshot", "good: "+describe(snap), resultOf(snap))
				}
				return err
			})(cmd, args)
		},
	}
	fromFlag(cmd, &from)
	return cmd
}

// fromFlag lets a command read snapshots from the replica.
func fromFlag(cmd *cobra.Command, from *string) {
	cmd.Flags().StringVar(from, "from", session.FromStore, "read the snapshots in store (the estate's bucket) or replica")
	completes(cmd, "from", session.FromStore, session.FromReplica)
}

func describe(s store.Snapshot) string {
	return fmt.Sprintf("%s: %s, revision %d, %d keys", s.ID, megabytes(s.Size), s.Revision, s.Keys)
}

func (a *app) etcdListCommand() *cobra.Command {
	var from string
	cmd := env(&cobra.Command{
		Use:     "list ENV",
		Short:   "List the snapshots of etcd, the newest last",
		Example: "  bastide etcd list envs/staging",
		RunE: a.with(session.Config{Need: estate.Running}, func(ctx context.Context, s *session.Session) error {
			if err := s.ReadSnapshotsFrom(from); err != nil {
				return err
			}
			all, err := s.Snapshots(ctx)
			if err != nil {
				return err
			}
			t := ui.Table{Kind: "snapshots", Columns: []string{"id", "age", "taken", "database", "revision", "checked"},
				Empty: s.Estate.Name + " has no snapshot of etcd"}
			list := snapshotList{s.Estate.Name, []snapshotResult{}}
			for _, v := range all {
				list.Snapshots = append(list.Snapshots, resultOf(v))
				row := []string{v.ID, age(v.Taken), v.By, "-", "-", "never"}
				if v.Good() {
					row = append(row[:3], megabytes(v.Size), strconv.FormatInt(v.Revision, 10), age(*v.Checked)+" ago")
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

// age is how long ago something was, in its two largest units.
func age(at time.Time) string {
	d := time.Since(at).Round(time.Minute)
	days, hours := int(d.Hours())/24, int(d.Hours())%24
	switch {
	case days > 0:
		return fmt.Sprintf("%dd%dh", days, hours)
	case hours > 0:
		return fmt.Sprintf("%dh%dm", hours, int(d.Minutes())%60)
	}
	return fmt.Sprintf("%dm", max(0, int(d.Minutes())))
}
