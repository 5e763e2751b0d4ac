package compat

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/outcome/problem"
)

// storedAlerts is the name of the record of the stored estate's webhook. It follows from the project, the estate and
// the webhook's address.
const storedAlerts = "e7b1ea7b90d14498.json"

// oneRecord is a folder in which every name means the stored record, because the test's webhook has another address.
type oneRecord struct {
	alert.Folder
	asked []string
}

func (m *oneRecord) AlertRecord(ctx context.Context, name string) ([]byte, error) {
	m.asked = append(m.asked, name)
	return m.Folder.AlertRecord(ctx, storedAlerts)
}

func (m *oneRecord) KeepAlertRecord(ctx context.Context, _ string, text []byte) error {
	return m.Folder.KeepAlertRecord(ctx, storedAlerts, text)
}

func (r release) copyOfAlerts(t *testing.T, folder string) *oneRecord {
	dir := filepath.Join(t.TempDir(), "alerts")
	check(t, os.CopyFS(dir, os.DirFS(r.stored+folder)))
	return &oneRecord{Folder: alert.Folder(dir)}
}

func TestStoredAlertsAreFoundByTheirName(t *testing.T) {
	forEach(t, withAlerts, alertsAreFoundByTheirName)
}

func alertsAreFoundByTheirName(t *testing.T, r release) {
	e, _ := r.team(t)
	memory := r.copyOfAlerts(t, "local/alerts")
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so nothing is sent to the stored address
	to := []alert.Receiver{{Kind: alert.Webhook, URL: string(e.Maintenance.Alerts.Webhook)}}
	new(alert.Sender).Send(ctx, alert.Round{Estate: e.Name, Project: e.Scaleway.Project, At: r.at}, to, memory)
	if !slices.Contains(memory.asked, storedAlerts) {
		t.Errorf("today's code looks for %q, and the record is %s", memory.asked, storedAlerts)
	}
}

// storedRound plays one round on a copy of a stored record. It lists what the webhook hears, and the role of each
// alert that the round could end.
func (r release) storedRound(t *testing.T, folder string, present ...alert.Identity) offers {
	got := offers{}
	round := alert.Round{Estate: "kept", At: r.at, Sees: func(a alert.Alert) bool {
		got.add("%s: %s was found with the role %q", a.Name, a.Subject, a.Role)
		return true
	}}
	for _, id := range present {
		round.Alerts = append(round.Alerts, alert.Alert{Identity: id})
	}
	webhook := alerttest.Webhook(t)
	to := []alert.Receiver{{Kind: alert.Webhook, URL: webhook.URL}}
	for _, d := range new(alert.Sender).Send(t.Context(), round, to, r.copyOfAlerts(t, folder)) {
		check(t, d.Err)
	}
	for _, m := range webhook.Messages() {
		for _, a := range m.Alerts {
			got.add("%s %s: %s, %s, cause %q, task %q, since %s", a.Status, a.Labels["alertname"], a.Labels["subject"],
				a.Labels["severity"], a.Annotations["cause"], a.Annotations["task"], a.StartsAt)
			got.add("region of %s: %q", a.Labels["subject"], a.Labels["region"])
		}
	}
	got.add("alerts: %d", len(webhook.Heard()))
	return got
}

// Today's code repeats no alert that has arrived, sends each that has not, and ends each as it began.
func TestStoredAlertsAreRemembered(t *testing.T) {
	news := alert.Identity{Name: "new-release", Subject: "Kubernetes 1.36.8", Severity: problem.Info}
	bucket := alert.Identity{Name: "resource-missing", Subject: "bucket/not-applied", Severity: problem.Warning}
	node := alert.Identity{Name: "node-down", Subject: "kept-web-1", Severity: problem.Warning}
	rotation := alert.Identity{Name: "rotation-due", Subject: "the join token", Severity: problem.Warning}
	for _, folder := range []string{"local/alerts", "bucket/alerts"} {
		t.Run(folder, func(t *testing.T) {
			if got := second.storedRound(t, folder, news, bucket); !got["alerts: 0"] {
				t.Errorf("nothing has changed, and the webhook heard %q", got.without(nil))
			}
			third.storedRound(t, folder, news, bucket, node, rotation).includes(t, third, "alerts-unchanged")
			forEach(t, withAlerts, func(t *testing.T, r release) { r.storedRound(t, folder, node).includes(t, r, "alerts") })
		})
	}
}

// A receiver matches the end of an alert by its labels, which include the region since the sixth release.
func TestStoredAlertEndsInItsRegion(t *testing.T) {
	sixth.storedRound(t, "local/alerts").includes(t, sixth, "alerts")
}
