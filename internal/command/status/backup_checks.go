package status

import (
	"context"
	"fmt"
	"time"

	"bastide/internal/command/backup/check"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// BackupChecks is the bucket's record of the checks of restore points, or of off-site copies.
type BackupChecks struct {
	store.Checks
	Every  time.Duration // 0 without a schedule
	Unread error
}

// readBackupChecks reads that record. The result is empty if the file asks for no such backups.
func readBackupChecks(ctx context.Context, s *session.Session, target check.Target) (c BackupChecks) {
	if !s.Estate.TakesPoints() || (target == check.Copies && !s.Estate.CopiesPoints()) {
		return c
	}

	c.Every = target.Period(s.Estate)
	bucket, err := s.Store()
	if err != nil {
		c.Unread = err
		return c
	}

	c.Checks, c.Unread = bucket.Checks(ctx, target.Record)
	return c
}

func (j *judge) backupChecks(now time.Time) {
	if j.Points != nil && j.Points.Unread == nil { // otherwise another problem says why
		j.out.PointCheck = j.backupCheck(check.Points, j.Points.Checks, now)
		j.out.CopyCheck = j.backupCheck(check.Copies, j.Points.CopyChecks, now)
	}
}

// backupCheck reports a failed or late check, and returns the last one that passed. One missed check is tolerated.
func (j *judge) backupCheck(target check.Target, c BackupChecks, now time.Time) (passed *ui.PassedCheck) {
	subject := "the checks of " + string(target.Record)
	last := "none has passed"
	if c.Passed.Point != "" {
		passed = &ui.PassedCheck{Point: c.Passed.Point, Passed: c.Passed.At}
		last = "the last passed " + ui.AgeInSentence(c.Passed.At) + " ago"
	}

	since := j.DataSince()
	uncheckedFor := min(now.Sub(since), now.Sub(c.Passed.At))
	late := c.Every > 0 && !since.IsZero() && uncheckedFor > 2*c.Every

	switch {
	case c.Unread != nil:
		j.add(unreadBackup(subject, subject+" are not known", c.Unread).readAgain())
	case c.Failed.Point != "":
		j.add(newFinding(rankRest, problem.BackupCheckFailed, subject,
			target.Name(c.Failed.Point)+" has failed the check of "+c.Failed.Why).
			advise(advice.Sayf("fix the cause, which `%s` shows unless that backup has been pruned",
				target.Command().With(c.Failed.Point)).And(target.Renew())))
	case late:
		what := fmt.Sprintf("%s are late: %s, and one is due every %.0fh", subject, last, c.Every.Hours())
		if c.Last.Why != "" {
			what += "; the last check could not verify " + c.Last.Why
		}
		j.add(newFinding(rankRest, problem.BackupCheckLate, subject, what).advise(
			advice.Run(target.Command(), "runs a check now").
				And(advice.Sayf("the schedule needs `%s`", advice.Bastide("maintain", advice.Env)))))
	}
	return passed
}
