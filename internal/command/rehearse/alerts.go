package rehearse

import (
	"fmt"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
)

func (a *Options) checkAlertmanager() error {
	if a.Alertmanager == "" {
		return nil
	}
	if a.Fault != rehearsal.BadNight {
		return outcome.Refuse("--alertmanager would get no alert", "only one disaster sends its alerts there",
			"add --fault "+rehearsal.BadNight)
	}
	if err := estate.CheckAddress(a.Alertmanager); err != nil {
		return outcome.Refuse("--alertmanager is not an address", err.Error(), "write one such as http://127.0.0.1:9093")
	}
	return nil
}

// alerts is the JSON output.
type alerts struct {
	Alerts     []rehearsal.Alert `json:"alerts"`
	Heartbeats int               `json:"heartbeats"`
}

// reportAlerts prints what the rehearsal's own receivers got, if it has some.
func (r *rehearser) reportAlerts() {
	if r.play.Inbox == nil {
		return
	}
	var got alerts
	got.Alerts, got.Heartbeats = r.play.Inbox.Heard()
	lines := []string{
		fmt.Sprintf("alerts, which went to the rehearsal and not to your receivers (and %d heartbeats):", got.Heartbeats),
	}
	for _, a := range got.Alerts {
		lines = append(lines, fmt.Sprintf("  %-8s  %s, %s", a.Status, a.Name, a.Subject))
		if a.Status == "firing" {
			lines = append(lines, "            "+a.Summary)
			if a.Command != "" {
				lines = append(lines, "            $ "+a.Command)
			}
		}
	}
	r.UI.Result("alerts", strings.Join(lines, "\n"), got)
}
