package status

import (
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway/api"
	s3 "bastide/internal/scaleway/objects"
)

// Fail records that a probe has failed. It does nothing if the error is nil.
func (st *Status) Fail(p *Probe, err error) {
	if err == nil {
		return
	}

	gap := problem.Gap{Name: p.Name, Err: err, Causes: p.Hides}
	if p.dependents != nil {
		for _, name := range p.dependents(st) {
			gap.Subjects = append(gap.Subjects, subjectOfGap(name))
		}
	}
	st.Gaps = append(st.Gaps, gap)
}

// subjectOfGap returns the subject of the problem that reports a failed check.
func subjectOfGap(name string) string {
	return problem.Gap{Name: name, Err: errors.New("not run")}.Problem().Subject
}

// BucketGap returns the gap of a failed probe of the bucket. It needs no problem of its own if the backups could not be
// listed either.
func (st *Status) BucketGap(p *Probe, err error) problem.Gap {
	gap := problem.Gap{Name: p.Name, Err: err, Causes: p.Hides}
	if st.Backup != nil && st.Backup.Unread != nil {
		gap.Reported = true
		gap.Subjects = []string{subjectOfGap(p.Name)}
	}
	return gap
}

// failReported records a failure that another problem reports.
func (st *Status) failReported(err error, hides ...problem.Cause) {
	if err != nil {
		st.Gaps = append(st.Gaps, problem.Gap{Err: err, Reported: true, Causes: hides})
	}
}

// gaps adds a problem for each failed reading. What a reader is not allowed to see is only a note. The maintenance pod
// is an exception: it is granted all that it reads, and nobody would see its note.
func (j *judge) gaps() {
	j.out.Gaps = append(j.out.Gaps, j.Gaps...)
	j.out.Gaps.DoubtSubjects(j.failedChecks()...)
	if err := j.Edge.MemoryUnread; err != nil {
		j.out.Gaps = append(j.out.Gaps, j.BucketGap(servedProbe, err))
	}

	for _, gap := range j.out.Gaps.Failures() {
		if j.deniedToReader(gap.Err) {
			j.out.NotCompared = append(j.out.NotCompared, gap.Name)
		} else {
			j.add(ranked(rankUnchecked, gap.Problem()), j.stopped, j.api)
		}
	}
}

func (st *Status) deniedToReader(err error) bool {
	ofReader := st.Survey.Reader != nil && !st.Survey.Reader.OfPod()
	denied := apierrors.IsForbidden(err) || api.Forbidden(err) || s3.Is(err, "AccessDenied")
	return ofReader && denied
}

// Code returns the exit code for a list of problems. A known problem outweighs a failed reading.
func Code(all []problem.Problem) outcome.Code {
	switch {
	case len(all) == 0:
		return outcome.Done
	case problem.OnlyFailedReadings(all):
		return outcome.Unknown
	}
	return outcome.Failed
}
