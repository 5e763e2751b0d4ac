package status

import (
	"errors"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	s3 "bastide/internal/scaleway/objects"
	"bastide/internal/session/guard"
)

var safeguardsProbe = &Probe{Name: "the safeguards of the bucket", Hides: []problem.Cause{problem.SafeguardMissing}}

// takeSafeguards records what the estate's bucket lacks. A key that may not read its policy or its rules
// cannot tell.
func (st *Status) takeSafeguards(found guard.Changes, err error) {
	st.lapses = found.Lapses
	if len(found.Notes) > 0 {
		st.Gaps.DoubtSubjects(guard.OfPolicy)
		st.policyNotes = found.Notes
	}

	if found.RulesUnread != nil {
		st.Gaps.DoubtSubjects(guard.OfRules, guard.OfVersions)
	}
	if errors.Is(found.RulesUnread, s3.ErrMissingRight) {
		st.rulesDenied = true
	} else if found.RulesUnread != nil && (err == nil || outcome.CodeOf(err) == outcome.Refused) {
		st.Gaps = append(st.Gaps, st.BucketGap(safeguardsProbe, found.RulesUnread))
	}

	switch {
	case outcome.CodeOf(err) == outcome.Refused: // it was read, and up would refuse to write the policy
		st.Gaps.DoubtSubjects(guard.OfPolicy)
		why, do := outcome.Explain(err)
		st.Pending = append(st.Pending, why+"; "+do.Text)
	case err != nil:
		st.Gaps = append(st.Gaps, st.BucketGap(safeguardsProbe, err))
	}
}

// safeguards adds the protections that the bucket lacks.
func (j *judge) safeguards() {
	switch {
	case len(j.policyNotes) == 0:
	case j.Survey.Reader != nil:
		j.out.NotCompared = append(j.out.NotCompared, guard.OfPolicy)
	default:
		j.out.Pending = append(j.out.Pending, j.policyNotes...)
	}

	switch {
	case !j.rulesDenied:
	case j.Survey.Reader != nil:
		j.out.NotCompared = append(j.out.NotCompared, guard.OfRules)
	default:
		j.out.Pending = append(j.out.Pending,
			"could not check "+guard.OfRules+": the API key lacks the permission set ObjectStorageBucketsRead, "+
				"or a bucket policy excludes it")
	}
	j.replicaRules()

	for _, lapse := range j.lapses {
		j.add(newFinding(rankRest, problem.SafeguardMissing, lapse.Subject, lapse.What).run(advice.Up(), "restores that"),
			j.absent)
	}
}
