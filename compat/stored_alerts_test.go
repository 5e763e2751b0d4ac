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

func copyOfAlerts(t *testing.T, folder string) *oneRecord {
	dir := filepath.Join(t.TempDir(), "alerts")
	check(t, os.CopyFS(dir, os.DirFS(second.stored+folder)))
	return &oneRecord{Folder: alert.Folder(dir)}
}

func TestStoredAlertsAreFoundByTheirName(t *testing.T) {
	e, _ := storedTeam(t)
	memory := copyOfAlerts(t, "local/alerts")
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // so nothing is sent to the stored address
	to := []alert.Receiver{{Kind: alert.Webhook, URL: string(e.Maintenance.Alerts.Webhook)}}
	new(alert.Sender).Send(ctx, alert.Round{Estate: e.Name, Project: e.Scaleway.Project, At: storedAt}, to, memory)
	if !slices.Contains(memory.asked, storedAlerts) {
		t.Errorf("today's code looks for %q, and the record is %s", memory.asked, storedAlerts)
	}
}

// The record has two open alerts and one that has ended. Today's code repeats neither, and ends each as it began.
func TestStoredAlertsAreRemembered(t *testing.T) {
	release := alert.Identity{Name: "new-release", Subject: "Kubernetes 1.36.8", Severity: problem.Info}
	bucket := alert.Identity{Name: "resource-missing", Subject: "bucket/not-applied", Severity: problem.Warning}
	node := alert.Identity{Name: "node-down", Subject: "kept-web-1", Severity: problem.Warning}
	for _, folder := range []string{"local/alerts", "bucket/alerts"} {
		t.Run(folder, func(t *testing.T) {
			memory := copyOfAlerts(t, folder)
			webhook := alerttest.Webhook(t)
			round := func(present ...alert.Identity) {
				r := alert.Round{Estate: "kept", At: storedAt, Sees: func(alert.Alert) bool { return true }}
				for _, id := range present {
					r.Alerts = append(r.Alerts, alert.Alert{Identity: id})
				}
				for _, d := range new(alert.Sender).Send(t.Context(), r, []alert.Receiver{{Kind: alert.Webhook, URL: webhook.URL}}, memory) {
					check(t, d.Err)
				}
			}
			round(release, bucket)
			if heard := webhook.Heard(); len(heard) > 0 {
				t.Fatalf("nothing has changed, and the webhook heard %q", heard)
			}

			memory = copyOfAlerts(t, folder)
			round(node)
			got := offers{}
			for _, m := range webhook.Messages() {
				for _, a := range m.Alerts {
					got.add("%s %s: %s, %s, cause %q, task %q, since %s", a.Status, a.Labels["alertname"], a.Labels["subject"],
						a.Labels["severity"], a.Annotations["cause"], a.Annotations["task"], a.StartsAt)
				}
			}
			got.add("alerts: %d", len(webhook.Heard()))
			got.includes(t, second, "alerts")
		})
	}
}
