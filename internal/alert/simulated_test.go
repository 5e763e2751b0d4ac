package alert_test

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/outcome/problem"
)

func simulated(alerts ...alert.Alert) alert.Round {
	r := found(alerts...)
	r.Simulated = true
	return r
}

func TestWebhookCanTellSimulatedAlerts(t *testing.T) {
	t.Parallel()
	receiver := alerttest.Webhook(t)
	memory := alert.Folder(t.TempDir())

	for _, r := range []alert.Round{found(node), simulated(), simulated(node)} {
		if d := new(alert.Sender).Send(t.Context(), r, hook(receiver.URL), memory); d[0].Err != nil {
			t.Fatal(d[0].Err)
		}
	}

	messages := receiver.Messages()
	if len(messages) != 2 {
		t.Fatalf("want one message from each world, and no end of the real alert, got %+v", messages)
	}
	genuine, other := messages[0], messages[1]
	if strings.Contains(genuine.Text, "simulated") || !strings.HasSuffix(other.Text, " (simulated)") {
		t.Errorf("the texts are %q and %q", genuine.Text, other.Text)
	}
	if genuine.GroupKey == other.GroupKey || genuine.Alerts[0].Fingerprint == other.Alerts[0].Fingerprint {
		t.Errorf("a receiver would take one for the other: %+v", messages)
	}
}

func TestSimulatedHeartbeatStaysOnThisMachine(t *testing.T) {
	t.Parallel()

	for address, wantSent := range map[string]bool{alerttest.Webhook(t).URL: true, "https://beat.invalid/staging": false} {
		to := []alert.Receiver{{Kind: alert.Heartbeat, URL: address}}
		round := hurried().Send(t.Context(), simulated(), to)
		test := hurried().Test(t.Context(), simulated(), problem.Warning, to)

		for _, d := range []alert.Delivery{round[0], test[0]} {
			heldBack := slices.ContainsFunc(d.Notes, func(note string) bool { return strings.Contains(note, "is simulated") })
			if heldBack == wantSent || (heldBack && d.Err != nil) {
				t.Errorf("the heartbeat to %s: %+v", address, d)
			}
		}
	}
}
