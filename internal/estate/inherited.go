package estate

import (
	"slices"
	"strings"
)

// Inherited is something that a file takes from its base without a mention.
type Inherited struct {
	Field string // such as people.[]
	Path  string // such as people[ada]
	Name  string // of the item or secret that it is or belongs to; otherwise its value
}

func (u unmentioned) inherited() Inherited {
	thing := Inherited{Field: u.path, Path: u.place(), Name: u.node.Value}
	if i := slices.IndexFunc(u.steps, func(s step) bool { return s.isItem }); i >= 0 {
		thing.Name = u.steps[i].name
	} else if i := slices.Index(strings.Split(u.path, "."), "*"); i >= 0 {
		thing.Name = u.steps[i].name
	}
	return thing
}

// Unmentioned lists what RefuseUnmentioned refuses, for the commands that leave it out instead.
func Unmentioned(e *Estate) []Inherited { return e.inherited }

// Unset clears the settings that would let another environment's people in, or report to its receivers, and returns
// those that it has cleared. e is a copy of the file.
func Unset(e *Estate, things []Inherited) (cleared []Inherited) {
	for _, thing := range things {
		switch thing.Field {
		case "kubernetes.oidc.clientID":
			e.Kubernetes.OIDC = nil
		case "kubernetes.apiServer.auditWebhook.url":
			e.Kubernetes.APIServer.AuditWebhook = nil
		case "maintenance.alerts.alertmanager":
			e.Maintenance.Alerts.Alertmanager = ""
		case "maintenance.alerts.webhook":
			e.Maintenance.Alerts.Webhook = ""
		case "maintenance.alerts.heartbeat":
			e.Maintenance.Alerts.Heartbeat = ""
		default:
			continue
		}
		cleared = append(cleared, thing)
	}
	return cleared
}
