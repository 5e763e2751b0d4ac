package maintain

import (
	"context"
	"strings"

	"bastide/internal/operation/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/vault"
)

// rotation reports that somebody who lost access to Talos may still have the token with which nodes join. Only the
// secrets bundle shows whether that token was replaced.
func rotation(_ context.Context, r *round.Round) error {
	survey := r.Status.Survey
	switch {
	case !r.Admin:
	case survey.Stage != vault.Settled: // the old token is valid until the rotation ends
		r.Unsure()
	case len(survey.KnowToken) > 0:
		r.Report(problem.Problem{Cause: problem.RotationDue, Subject: "the join token", What: "a rotation is due",
			Why:    strings.Join(survey.KnowToken, ", ") + " could read the token with which nodes join",
			Advice: advice.Sayf("run `%s`", advice.Bastide("secrets", "rotate", advice.Env))})
	}
	return nil
}
