package status

import (
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway/api"
)

// Fail records that a probe has failed. It does nothing if the error is nil.
func (st *Status) Fail(p *Probe, err error) {
	if err != nil {
		st.Gaps = append(st.Gaps, problem.Gap{Name: p.Name, Err: err, Causes: p.Hides})
	}
}

// failReported does the same for a failure that another problem reports.
func (st *Status) failReported(err error, hides ...problem.Cause) {
	if err != nil {
		st.Gaps = append(st.Gaps, problem.Gap{Err: err, Reported: true, Causes: hides})
	}
}

// gaps adds a problem for each failed reading. What a reader is not allowed to see is only a note. The maintenance pod
// is granted all that it reads, and nobody would see its note.
func (j *judge) gaps() {
	j.out.Gaps = append(j.out.Gaps, j.Gaps...)
	j.out.Gaps.DoubtSubjects(j.failedChecks()...)

	ofReader := j.Survey.Reader != nil && !j.Survey.Reader.OfPod()
	for _, gap := range j.out.Gaps.Failures() {
		denied := apierrors.IsForbidden(gap.Err) || api.Forbidden(gap.Err)
		if ofReader && denied {
			j.out.NotCompared = append(j.out.NotCompared, gap.Name)
		} else {
			j.add(ranked(rankUnchecked, gap.Problem()), j.stopped, j.api)
		}
	}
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
