package status

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// findLost compares the restore points and retained volumes with the claims and databases. It needs all other readings.
func (st *Status) findLost(ctx context.Context, s *session.Session) {
	lacksPoints := st.Points == nil && s.Estate.TakesPoints()
	if lacksPoints || disksUnread(st.Survey) != nil {
		st.Expiry = st.expiryRule(&lossreport.Report{})
		st.Gaps.DoubtCauses(lossProbe.Hides...)
		doubtBackups(st.Deleted)
		return
	}

	points := cmp.Or(st.Points, &Points{})
	facts := st.lossFacts
	facts.Points = points.All
	if points.Copies != nil {
		facts.Copies = points.Copies.All
	}
	facts.Restores = st.Restores
	facts.Unread = cmp.Or(facts.Unread, points.Unread)
	if st.APIErr != nil {
		facts.Cluster = loss.Reading{Unread: st.APIErr}
	}

	report := lossreport.Make(ctx, s, st.Survey, facts)
	st.takeLost(report)
	st.Expiry = st.expiryRule(&report)
	st.Waiting = describeWaiting(st.Survey, report.Waiting(), st.Expiry)
}

// takeLost records the problems of a loss report, which replace those in Deleted with the same subject.
func (st *Status) takeLost(r lossreport.Report) {
	if r.Restoring {
		st.Gaps.DoubtCauses(lossProbe.Hides...)
	}

	switch {
	case r.Unread == nil:
	case st.APIErr != nil:
		st.failReported(r.Unread, lossProbe.Hides...)
	case st.explainsUnread(r):
		st.failReported(r.Unread, lossProbe.Hides...)
		st.Pending = append(st.Pending, "could not check whether data is lost: "+oneLine(r.Unread.Error()))
	default:
		st.Fail(lossProbe, r.Unread)
	}

	for _, name := range r.Replaced() {
		if _, found := st.takeDeleted(lossreport.VolumeSubject(name)); found {
			st.Pending = append(st.Pending, advice.Sayf("a restore has replaced the lost PersistentVolume %s; `%s` removes it",
				name, advice.Kubectl("delete", "persistentvolume", name)).Text)
		}
	}

	for _, p := range r.Problems() {
		if deleted, found := st.takeDeleted(p.Subject); found {
			p.What = deleted.What
			p.Why = ""
		}
		st.Lost = append(st.Lost, p)
	}

	if r.Unread != nil {
		doubtBackups(st.Deleted)
	}
}

// explainsUnread reports whether the status already says why a report is incomplete.
func (st *Status) explainsUnread(r lossreport.Report) bool {
	pointsUnread := st.Points != nil && st.Points.Unread != nil
	return pointsUnread || st.ProductErr != nil || errors.Is(r.Unread, r.CopiesUnread)
}

// takeDeleted removes the problem of a subject from Deleted, and returns it.
func (st *Status) takeDeleted(subject string) (p problem.Problem, found bool) {
	i := slices.IndexFunc(st.Deleted, func(p problem.Problem) bool { return p.Subject == subject })
	if i < 0 {
		return problem.Problem{}, false
	}

	p = st.Deleted[i]
	st.Deleted = slices.Delete(st.Deleted, i, i+1)
	return p, true
}

// doubtBackups changes the advice for lost volumes whose backups were not read.
func doubtBackups(all []problem.Problem) {
	for i, p := range all {
		if p.Cause == problem.VolumeDeleted {
			all[i].Advice = advice.Run(advice.Bastide("status", advice.Env),
				"prints the restore command if it can read a restore point or an off-site copy with that data")
		}
	}
}

// lostData reports lost claims and databases. It must run before the steps are judged, because their advice would
// create what is missing without its data.
func (j *judge) lostData() {
	for _, p := range j.Lost {
		f := j.add(ranked(rankRest, p))
		for _, a := range j.actions {
			database := loss.Subject{Name: a.Step.Name}
			if a.Step.Kind == blueprint.KindPostgresDatabase && database.String() == p.Subject {
				j.steps[a.Step.ID] = f
			}
		}
	}
}
