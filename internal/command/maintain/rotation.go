package maintain

import (
	"context"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/vault"
)

// rotation reports that somebody who lost access may still know the cluster's secrets. It takes that problem over from
// status, so that it holds up no upgrade, and its alert stays open during the rotation.
func rotation(_ context.Context, r *round.Round) error {
	survey := r.Status.Survey
	if !r.Can(round.ChangeNodes) { // only the bundle tells
		return nil
	}
	if survey.Stage != vault.Settled { // the old token is valid until the rotation ends
		r.Unsure()
	}
	for _, p := range status.RotationDue(survey) {
		r.Report(p)
	}
	return nil
}
