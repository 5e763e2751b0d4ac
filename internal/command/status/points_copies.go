package status

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/ui"
)

const subjectCopies = "the copies of restore points"

// replicaPatience is the timeout for the replica. It is short, so that a replica that is down does not delay the
// status.
const replicaPatience = 15 * time.Second

// Copies is the state of the off-site copies in the replica.
type Copies struct {
	All       []offsite.Copy // the newest last
	Every     time.Duration
	Unchecked string // why they were not read
	Err       error  // nil if the user only lacks the replica's key, as most users do
}

// readCopies lists the off-site copies. It returns nil if the file asks for none.
func readCopies(ctx context.Context, s *session.Session, patience time.Duration) *Copies {
	if !s.Estate.CopiesPoints() {
		return nil
	}

	c := &Copies{Every: s.Estate.Backup.CopyPeriod()}
	replica, err := s.ReplicaStore()
	if err != nil {
		c.Unchecked = "the replica's access key or address is missing or unusable"
		return c
	}

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	c.All, err = store.PointCopies{Store: replica}.List(ctx)
	if err != nil && ctx.Err() != nil {
		c.Unchecked = "the replica did not answer within " + patience.String()
		c.Err = errors.New(c.Unchecked)
	} else if err != nil {
		c.Unchecked = "the replica could not be read"
		c.Err = err
	}
	return c
}

// Problem reports whether the newest off-site copy is broken or late. One missed copy is tolerated.
func (c *Copies) Problem(local points.List, dataSince, now time.Time) (problem.Problem, bool) {
	if c == nil || c.Unchecked != "" {
		return problem.Problem{}, false
	}

	p := problem.Problem{Cause: problem.CopyLate, Subject: subjectCopies,
		Advice: advice.Run(offsite.CopyOne, "copies a restore point now")}

	finished := slices.DeleteFunc(slices.Clone(c.All), func(one offsite.Copy) bool { return one.Unfinished })
	if n := len(finished); n > 0 && finished[n-1].Damaged != "" {
		p.What = "the copy of the restore point " + finished[n-1].ID + " is broken: " + finished[n-1].Damaged
		return p, true
	}

	newest := offsite.Newest(c.All)
	uncopiedFor := min(now.Sub(dataSince), now.Sub(newest))
	if dataSince.IsZero() || uncopiedFor <= 2*c.Every {
		return problem.Problem{}, false
	}

	next, _ := source.Catalog{Points: local}.ToCopy("")
	if now.Sub(next.Taken) > 2*c.Every { // there is none, or its copy would be late too
		p.Advice = advice.Sayf("take a new restore point with `%s`, and copy it with `%s`", points.TakeOne, offsite.CopyOne)
	}

	text := "the replica has none"
	if !newest.IsZero() {
		text = "the newest contains data that is " + ui.AgeInSentence(newest) + " old"
	}

	p.What = fmt.Sprintf("%s are late: %s, and one is due every %.0fh", subjectCopies, text, c.Every.Hours())
	return p, true
}
