package status

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/operation/backup/check"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// BackupChecks is what the bucket remembers of the checks of points, or of copies.
type BackupChecks struct {
	store.Checks
	Every  time.Duration // 0 without a schedule
	Unread error
}

// readBackupChecks is empty if the file asks for no such backups.
func readBackupChecks(ctx context.Context, s *session.Session, of check.Target) (c BackupChecks) {
	if !s.Estate.TakesPoints() || (of == check.Copies && !s.Estate.CopiesPoints()) {
		return c
	}
	c.Every = of.Period(s.Estate)
	bucket, err := s.Store()
	c.Unread = err
	if err == nil {
		c.Checks, c.Unread = bucket.Checks(ctx, of.Record)
	}
	return c
}

func (j *judge) backupChecks(now time.Time) {
	if j.Points != nil && j.Points.Unread == nil { // otherwise another problem says why
		j.out.PointCheck = j.backupCheck(check.Points, j.Points.Checks, now)
		j.out.CopyCheck = j.backupCheck(check.Copies, j.Points.CopyChecks, now)
	}
}

// backupCheck reports a failed or late check, and returns the last that passed. One may be missed, two may not.
func (j *judge) backupCheck(of check.Target, c BackupChecks, now time.Time) (passed *ui.PassedCheck) {
	subject := "the checks of " + string(of.Record)
	last := "none has passed"
	if c.Passed.Point != "" {
		passed = &ui.PassedCheck{Point: c.Passed.Point, Passed: c.Passed.At}
		last = "the last passed " + ui.Age(c.Passed.At) + " ago"
	}
	switch since := j.DataSince(); {
	case c.Unread != nil:
		j.add(newFinding(rankRest, problem.BackupUnread, subject, subject+" are not known: "+c.Unread.Error()).readAgain())
	case c.Failed.Point != "":
		j.add(newFinding(rankRest, problem.BackupCheckFailed, subject,
			of.Name(c.Failed.Point)+" has failed the check of "+c.Failed.Why).
			advise(advice.Sayf("fix the cause, which `%s` shows unless that backup has been pruned",
				of.Command().With(c.Failed.Point)).And(of.Renew())))
	case c.Every > 0 && !since.IsZero() && min(now.Sub(since), now.Sub(c.Passed.At)) > 2*c.Every:
		what := fmt.Sprintf("%s are late: %s, and one is due every %.0fh", subject, last, c.Every.Hours())
		if c.Last.Why != "" {
			what += "; the last check could not verify " + c.Last.Why
		}
		j.add(newFinding(rankRest, problem.BackupCheckLate, subject, what).advise(
			advice.Run(of.Command(), "runs a check now").
				And(advice.Sayf("the schedule needs `%s`", advice.Bastide("maintain", advice.Env)))))
	}
	return passed
}
