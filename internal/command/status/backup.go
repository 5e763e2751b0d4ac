package status

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// Backup says how old the snapshots of etcd are.
type Backup struct {
	Every  time.Duration   // 0 if the file does not ask for snapshots
	Since  time.Time       // since when the cluster takes them; zero if that is not known
	Newest *store.Snapshot // of those that are not known to be bad; nil if there is none
	Good   *store.Snapshot // the newest that was read back and opened; nil if there is none
	Unread error           // why the snapshots could not be listed

	All []store.Snapshot // the newest last

	sinceUnread error // why Since is not known
}

// Late says that snapshots should have come and did not. One may fail, two may not.
func (b *Backup) Late(now time.Time) bool {
	last := b.Since
	if b.Newest != nil {
		last = b.Newest.Written
	}
	return b.Every > 0 && (!last.IsZero() && now.Sub(last) > 2*b.Every || b.stoodIn(now))
}

// stoodIn says that maintain takes the snapshots, and that the cluster's job is still late.
func (b *Backup) stoodIn(now time.Time) bool {
	last := map[string]time.Time{}
	for _, s := range b.All {
		if s.Written.After(last[s.By]) {
			last[s.By] = s.Written
		}
	}
	job := last[store.TakenBySchedule]
	return last[store.TakenInstead].After(job) && now.Sub(job) > 2*b.Every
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

// backupState takes the bucket's list; it is nil if the file asks for no snapshots and they could not be listed.
func backupState(ctx context.Context, v *session.Survey, all []store.Snapshot, err error) *Backup {
	b := &Backup{All: all}
	if v.Estate.Backup != nil {
		b.Every = v.Estate.Backup.Etcd.Period()
	}
	if err != nil && b.Every == 0 {
		return nil
	}
	if err != nil {
		b.Unread = err
		return b
	}
	for i := range all {
		if all[i].Bad == "" {
			b.Newest = &all[i]
		}
		if all[i].Good() {
			b.Good = &all[i]
		}
	}
	if b.Newest == nil && b.Every > 0 {
		b.Since, b.sinceUnread = v.AddOns.Since(ctx, estate.BackupName)
	}
	return b
}

// ageOf is at least the age by the store's clock, which decides whether a snapshot is late.
func ageOf(s *store.Snapshot) string {
	if !s.Written.IsZero() && s.Written.Before(s.Taken) {
		return ui.AgeInSentence(s.Written)
	}
	return ui.AgeInSentence(s.Taken)
}

// verifiedText continues the sentence about the newest snapshot, for a backup that has a verified one.
func verifiedText(b *Backup) string {
	if b.Newest != nil && b.Newest.Taken.Equal(b.Good.Taken) {
		return ", and has been verified"
	}
	return ", and the newest verified one is " + ageOf(b.Good) + " old"
}

// backupOf shows the snapshots of etcd, and returns their problem if they have one.
func backupOf(b *Backup, now time.Time, out *ui.Status) *finding {
	if b == nil {
		return nil
	}
	shown := &ui.Backup{Late: b.Late(now) || b.Missing(now), Text: "no snapshot yet"}
	out.Backup = shown
	if b.Unread != nil {
		shown.Text = "unknown"
		return unreadBackup(subjectBackup,
			"the etcd snapshots could not be read", b.Unread)
	}
	if n := len(b.All); n > 0 && b.All[n-1].Bad != "" {
		shown.Text = "no usable snapshot"
		bad := b.All[n-1].ID
		out.Pending = append(out.Pending, fmt.Sprintf("the etcd snapshot %s is unusable, and is ignored; `%s` says why",
			bad, advice.Bastide("etcd", "check", advice.Env, bad)))
	}
	if b.Newest != nil {
		shown.Newest = &b.Newest.Taken
		shown.Text = "the newest is " + ageOf(b.Newest) + " old"
	}
	if b.Good != nil {
		shown.Good = &b.Good.Taken
		shown.Text += verifiedText(b)
	}
	if len(b.All) == 0 && b.Newest == nil && !shown.Late {
		shown.Text = fmt.Sprintf("none has been taken yet, so the cluster has no backup; `%s` takes one now",
			advice.Bastide("etcd", "snapshot", advice.Env))
	}
	takeSnapshot := advice.Bastide("etcd", "snapshot", advice.Env)
	switch {
	case b.Missing(now):
		shown.Text = "no backup"
		out.Pending = append(out.Pending, fmt.Sprintf(
			"etcd has not been backed up in the last 7 days; take a snapshot with `%s`, or remove backup.enabled from the file",
			takeSnapshot))
	case shown.Late:
		p := newFinding(rankRest, problem.BackupLate, subjectBackup,
			fmt.Sprintf("the etcd snapshots are late: %s, and one is due every %s", shown.Text, b.Every))
		if b.stoodIn(now) {
			p.What = "the cluster's job for etcd snapshots is late, so maintain has taken one: " + shown.Text
		}
		jobs := advice.Kubectl("--namespace", "kube-system", "get", "jobs,pods", "--selector", "app=etcd-backup")
		return p.advise(advice.Run(jobs, "shows why").And(advice.Sayf("`%s` takes one now", takeSnapshot)))
	case b.Unproven(now):
		out.Pending = append(out.Pending, fmt.Sprintf(
			"no etcd snapshot was checked in the last 7 days; run `%s`", advice.Bastide("etcd", "check", advice.Env)))
	}
	return nil
}
