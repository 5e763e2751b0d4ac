package status

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bastide/internal/addons"
	"bastide/internal/operation/backup/check"
	"bastide/internal/operation/backup/points"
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

// pointRecords is what the bucket says about points.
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
	bucket, err := s.Store()
	r.err = err
	if err == nil {
		r.all, r.err = bucket.PointRecords(ctx)
	}
	wg.Wait()
	return r
}

// compare is nil if the file asks for no points.
func (r pointRecords) compare(ctx context.Context, s *session.Session, st *Status) *Points {
	if !s.Estate.TakesPoints() {
		return nil
	}
	p := &Points{Every: s.Estate.Backup.Points.Period(), Unread: r.err, Checks: r.checks, CopyChecks: r.copyChecks,
		Copies: r.copies,
		All:    points.Compare(r.all, st.Backup.All, st.Survey.Inventory.PointParts(), s.Estate.Scaleway.LostZones)}
	if err := disksUnread(st.Survey); err != nil { // each point would seem to have lost its snapshots
		return &Points{Every: p.Every, Unread: err, Checks: p.Checks, CopyChecks: p.CopyChecks}
	}

	if s.Estate.DumpsDatabases() {
		p.All = p.All.WithUnreadDumps(st.Survey.Inventory.LeftOut[scaleway.Databases], s.Estate.Scaleway.LostZones)
	}
	if len(p.All.In(points.Broken)) > 0 { // another run may have changed a point between those readings
		p.All, p.Unread = points.ReadAvailable(ctx, s)
	}
	return p
}

// oldestVolume is when the first volume was created that a claim still has; zero if there is none.
func oldestVolume(uses []addons.Use) (oldest time.Time) {
	for _, u := range uses {
		if u.Kind == blueprint.KindClusterVolume && u.Claim != "" && (oldest.IsZero() || u.Created.Before(oldest)) {
			oldest = u.Created
		}
	}
	return oldest
}

// DataSince is since when there is data for restore points; zero if there is none.
func (st *Status) DataSince() time.Time {
	since := st.VolumesSince
	if v := st.Survey; v != nil && v.Estate.DumpsDatabases() {
		for _, it := range v.Inventory.Items {
			if it.Kind == blueprint.KindPostgres && (since.IsZero() || it.Created.Before(since)) {
				since = it.Created
			}
		}
	}
	return since
}

// points reports late, partial or broken points and copies. One point may be missed, two may not.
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
		j.add(newFinding(rankRest, problem.BackupUnread, subjectPoints, subjectPoints+" could not be read: "+
			p.Unread.Error()).run(advice.Bastide("backup", "list", advice.Env), "tries again"))
		return
	}
	newest, there := p.All.Newest()
	text := "there is none"
	if there {
		text = "the newest is " + ui.Age(newest.Written) + " old"
		j.out.NewestPoint = &newest.Taken
	}
	if since := j.DataSince(); !since.IsZero() && min(now.Sub(since), now.Sub(newest.Written)) > 2*p.Every {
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
