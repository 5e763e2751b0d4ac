package lossreport

import (
	"slices"

	"bastide/internal/backup/loss"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// findUnclaimed keeps the volumes that a rescue has left without a claim, unless other advice leads to them.
func (r *Report) findUnclaimed(v *session.Survey, f Facts) {
	exists := unusedVolumes(v, nil)
	r.unclaimed = slices.DeleteFunc(f.Cluster.Unclaimed(), func(id string) bool {
		return !exists[id] || slices.ContainsFunc(r.Losses, func(l loss.Loss) bool { return l.VolumeID() == id })
	})
}

func unclaimedProblem(id string) problem.Problem {
	subject := "the volume " + id
	return problem.Problem{Cause: problem.ClaimLost, Subject: subject, What: "a claim has lost " + subject,
		Why: "it was in use after the restored etcd snapshot was taken, so it may contain the newest data",
		Advice: advice.Run(loss.ClaimUnclaimed(id), "gives it back").
			And(advice.Sayf("if you do not need that data, run `%s`", loss.LetUnclaimedGo(id)))}
}
