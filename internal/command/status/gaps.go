package status

import (
	"cmp"
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	s3 "bastide/internal/scaleway/objects"
	"bastide/internal/talos"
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

// noteUncheckedManifests adds the gap of Talos's manifests. A node or an API that is down explains it well enough.
func (st *Status) noteUncheckedManifests() {
	v := st.Survey
	if v.Cluster == nil || v.Cluster.ManifestsUnread == nil || v.Reader != nil { // a role need not show them
		return
	}

	nodeFails := slices.ContainsFunc(st.Nodes, func(n talos.NodeStatus) bool {
		return n.Role == estate.RoleControlPlane && n.Problem != ""
	})
	st.Gaps = append(st.Gaps, problem.Gap{Name: "Talos's manifests", Err: v.Cluster.ManifestsUnread,
		Reported: nodeFails, Subjects: []string{blueprint.ID(blueprint.KindManifests, v.Estate.Name)}})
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

// Err returns the error that decides the exit code instead of the problems, if there is one.
func (st *Status) Err() error {
	return cmp.Or(st.Survey.WrongCluster, st.Survey.NoAccess, st.ProductErr)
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
