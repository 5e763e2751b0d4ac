package status

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bastide/internal/addons"
	"bastide/internal/backup/points"
	"bastide/internal/command/backup/check"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

const subjectPoints = "the restore points"

// Points is the state of the restore points.
type Points struct {
	All    points.List
	Every  time.Duration
	Unread error
	Copies *Copies // nil if the file asks for none

	Checks, CopyChecks BackupChecks
}

// pointRecords is what the bucket records about restore points.
type pointRecords struct {
	all    []store.Point
	err    error
	copies *Copies

	checks, copyChecks BackupChecks
}

func readPointRecords(ctx context.Context, s *session.Session) (r pointRecords) {
	if !s.Estate.TakesPoints() {
		return r
	}

	var wg sync.WaitGroup
	wg.Go(func() { r.checks = readBackupChecks(ctx, s, check.Points) })
	wg.Go(func() { r.copyChecks = readBackupChecks(ctx, s, check.Copies) })
	wg.Go(func() { r.copies = readCopies(ctx, s, replicaPatience) })

	if bucket, err := s.Store(); err != nil {
		r.err = err
	} else {
		r.all, r.err = bucket.PointRecords(ctx)
	}

	wg.Wait()
	return r
}

// compare checks the records against the snapshots that exist. It returns nil if the file asks for no restore points.
func (r pointRecords) compare(ctx context.Context, s *session.Session, st *Status) *Points {
	if !s.Estate.TakesPoints() {
		return nil
	}

	p := &Points{Every: s.Estate.Backup.Points.Period(), Unread: r.err, Checks: r.checks, CopyChecks: r.copyChecks,
		Copies: r.copies,
		All:    points.Compare(r.all, st.Backup.All, st.Survey.Inventory.PointParts(), s.Estate.Scaleway.LostZones)}
	if err := disksUnread(st.Survey); err != nil { // each restore point would seem to have lost its snapshots
		return &Points{Every: p.Every, Unread: err, Checks: p.Checks, CopyChecks: p.CopyChecks}
	}

	if s.Estate.DumpsDatabases() {
		p.All = p.All.WithUnreadDumps(st.Survey.Inventory.LeftOut[scaleway.Databases], s.Estate.Scaleway.LostZones)
	}
	if len(p.All.In(points.Broken)) > 0 { // another run may have changed a restore point between those readings
		p.All, p.Unread = points.ReadAvailable(ctx, s)
	}
	return p
}

// oldestVolume returns when the oldest volume that still has a claim was created, or zero if there is none.
func oldestVolume(uses []addons.Use) (oldest time.Time) {
	for _, u := range uses {
		if u.Kind != blueprint.KindClusterVolume || u.Claim == "" {
			continue
		}
		if oldest.IsZero() || u.Created.Before(oldest) {
			oldest = u.Created
		}
	}
	return oldest
}

// DataSince returns since when the estate has had data for restore points, or zero if it has none.
func (st *Status) DataSince() time.Time {
	since := st.VolumesSince
	if st.Survey == nil || !st.Survey.Estate.DumpsDatabases() {
		return since
	}

	for _, it := range st.Survey.Inventory.Items {
		older := since.IsZero() || it.Created.Before(since)
		if it.Kind == blueprint.KindPostgres && older {
			since = it.Created
		}
	}
	return since
}

// points reports late, partial or broken restore points and off-site copies. One missed restore point is tolerated.
func (j *judge) points(now time.Time) {
	p := j.Points
	if p == nil {
		return
	}

	if c := p.Copies; c != nil && c.Unchecked != "" {
		gap := problem.Gap{Name: "the off-site copies", Err: c.Err, Subjects: []string{subjectCopies}}
		j.out.Gaps = append(j.out.Gaps, gap)
	}

	if trouble, found := p.Copies.Problem(p.All, j.DataSince(), now); found {
		j.add(ranked(rankRest, trouble))
	}

	if p.Unread != nil {
		j.add(unreadBackup(subjectPoints, subjectPoints+" could not be read",
			p.Unread).run(advice.Bastide("backup", "list", advice.Env), "tries again"))
		return
	}

	newest, exists := p.All.Newest()
	text := "there is none"
	if exists {
		text = "the newest is " + ui.AgeInSentence(newest.Written) + " old"
		j.out.NewestPoint = &newest.Taken
	}

	since := j.DataSince()
	unsavedFor := min(now.Sub(since), now.Sub(newest.Written))
	if !since.IsZero() && unsavedFor > 2*p.Every {
		j.add(newFinding(rankRest, problem.PointLate, subjectPoints,
			fmt.Sprintf("%s are late: %s, and one is due every %.0fh", subjectPoints, text, p.Every.Hours())).
			advise(advice.Run(points.TakeOne, "takes one now").
				And(advice.Sayf("the schedule needs `%s`", advice.Bastide("maintain", advice.Env)))))
	}

	if newest.State == points.Partial {
		j.add(ranked(rankRest, newest.Problem()))
	}

	for _, broken := range p.All.Reported(points.Broken) {
		if broken.Sealed || p.All.DumpsUnread() == nil { // only its dumps may prove a record without a seal
			j.add(ranked(rankRest, broken.ProblemIn(j.Survey.Inventory)))
		}
	}
}
