package maintain

import (
	"testing"

	"bastide/test/dataloss/estatetest"
)

func TestNoAlertGoesToAReceiverThatTheFileDoesNotMention(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		w.Write("prod.yaml", "{name: prod, maintenance: {alerts: {heartbeat: 'https://beats.example.org/prod', "+
			"webhook: 'https://chat.example.org/prod', alertmanager: 'https://alerts.example.org/prod'}}}")
		w.Patch("{extends: prod.yaml, maintenance: {alerts: {webhook: 'https://chat.example.org/staging'}}}")
		w.Must(w.Bucket().KeepTeamRecord(w.Context(), []byte(`{"format":1,"files":["earlier"],"mentions":true}`)))

		usable, unusable := receivers(w.Context(), w.Open().Session, true)
		if len(usable) != 1 || usable[0].URL != "https://chat.example.org/staging" || len(unusable) > 0 {
			w.Errorf("it has %v and %v", usable, unusable)
		}
	})
}

func TestWhileTheBucketIsDownOnlyAlertsGoToInheritedReceivers(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		w.Write("prod.yaml", "{name: prod, maintenance: {alerts: {heartbeat: 'https://beats.example.org/prod', "+
			"webhook: 'https://chat.example.org/prod'}}}")
		w.Patch("extends: prod.yaml")
		w.Faults(`{method: GET, path: "/*/team.json", status: 403}`)

		usable, unusable := receivers(w.Context(), w.Open().Session, true)
		if len(usable) != 1 || usable[0].URL != "https://chat.example.org/prod" || len(unusable) > 0 {
			w.Errorf("it has %v and %v", usable, unusable)
		}
	})
}
