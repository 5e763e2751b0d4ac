package status

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// Backup says how old the snapshots of etcd are.
type Backup struct {
	Every  time.Duration   // 0 if the file does not ask for snapshots
	Since  time.Time       // since when the cluster takes them; zero if that is not known
	Newest *store.Snapshot // nil if there is none
	Good   *store.Snapshot // the newest that was read back and opened; nil if there is none
	Unread error           // why the snapshots could not be listed
}

// Late says that snapshots should have come and did not. One may fail, two may not.
func (b *Backup) Late(now time.Time) bool {
	last := b.Since
	if b.Newest != nil {
		last = b.Newest.Written
	}
	return b.Every > 0 && !last.IsZero() && now.Sub(last) > 2*b.Every
}

// Missing says that the file asks for no snapshots, and that there is none of the last days either.
func (b *Backup) Missing(now time.Time) bool {
	return b.Every == 0 && (b.Newest == nil || now.Sub(b.Newest.Written) > uncheckedFor)
}

// uncheckedFor is how long snapshots may come without a check that one of them opens.
const uncheckedFor = 7 * 24 * time.Hour

// Unproven says that no snapshot was checked for long.
func (b *Backup) Unproven(now time.Time) bool {
	return b.Newest != nil && (b.Good == nil || now.Sub(*b.Good.Checked) > uncheckedFor)
}

// backupState reads the snapshots for status; nil if nobody wants any and they could not be read.
func backupState(ctx context.Context, s operation.Env, v *session.Survey) *Backup {
	b := &Backup{}
	if s.Estate.Backup != nil {
		b.Every = s.Estate.Backup.Etcd.Period()
	}
	all, err := s.Snapshots(ctx)
	if err != nil && b.Every == 0 {
		return nil
	}
	if err != nil {
		b.Unread = err
		return b
	}
	for i := range all {
		b.Newest = &all[i]
		if all[i].Good() {
			b.Good = &all[i]
		}
	}
	if b.Newest == nil && b.Every > 0 { // status says itself if Kubernetes does not answer
		b.Since, _ = v.AddOns.Since(ctx, estate.BackupName)
	}
	return b
}

// backupOf shows the snapshots of etcd.
func backupOf(b *Backup, now time.Time, out *ui.Status) {
	if b == nil {
		return
	}
	shown := &ui.Backup{Late: b.Late(now) || b.Missing(now), Text: "no snapshot yet"}
	out.Backup = shown
	if b.Unread != nil {
		shown.Text = "unknown"
		out.Problems = append(out.Problems, "the snapshots of etcd could not be read: "+b.Unread.Error())
		return
	}
	if b.Newest != nil {
		shown.Newest, shown.Text = &b.Newest.Taken, "the newest is "+ui.Age(b.Newest.Taken)+" old"
	}
	if b.Good != nil {
		shown.Good = &b.Good.Taken
		shown.Text += ", the newest that was checked " + ui.Age(b.Good.Taken)
	}
	switch {
	case b.Missing(now):
		shown.Text = "no backup"
		out.Pending = append(out.Pending, "etcd has no backup of the last 7 days; take one with `bastide etcd snapshot ENV`, or add `backup: {}` to the file")
	case shown.Late:
		out.Problems = append(out.Problems, fmt.Sprintf("etcd's snapshots are late: %s, and one is due every %s; "+
			"`kubectl --namespace kube-system get jobs,pods --selector app=etcd-backup` shows why, and `bastide etcd snapshot ENV` takes one now",
			shown.Text, b.Every))
	case b.Unproven(now):
		out.Pending = append(out.Pending, "no snapshot of etcd was checked in the last 7 days; run `bastide etcd check ENV`")
	}
}
