package estate

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Inherited is something that a file takes from its base without a mention.
type Inherited struct {
	Field string // such as people.[]
	Path  string // such as people[ada]
	Name  string // of the item or secret that it is or belongs to; otherwise its value
}

// The fields of the settings; see IsSetting.
const (
	OIDCField         = "kubernetes.oidc.clientID"
	AuditWebhookField = "kubernetes.apiServer.auditWebhook.url"
	AlertmanagerField = "maintenance.alerts.alertmanager"
	WebhookField      = "maintenance.alerts.webhook"
	HeartbeatField    = "maintenance.alerts.heartbeat"
)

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

// IsSetting reports whether it lets another environment's people in, or reports to its receivers. Unlike a bucket or a
// host, it is no step of a plan, so nothing that exists shows whether the estate has it.
func (thing Inherited) IsSetting() bool {
	return strings.HasPrefix(thing.Field, "kubernetes.") || thing.IsReceiver()
}

// IsReceiver reports whether it is an address of maintenance.alerts.
func (thing Inherited) IsReceiver() bool {
	return strings.HasPrefix(thing.Field, "maintenance.alerts.")
}

// Without returns a copy of the estate that lacks the settings among these things.
func Without(e *Estate, things []Inherited) *Estate {
	rest := *e
	for _, thing := range things {
		switch thing.Field {
		case OIDCField:
			rest.Kubernetes.OIDC = nil
		case AuditWebhookField:
			rest.Kubernetes.APIServer.AuditWebhook = nil
		case AlertmanagerField:
			rest.Maintenance.Alerts.Alertmanager = ""
		case WebhookField:
			rest.Maintenance.Alerts.Webhook = ""
		case HeartbeatField:
			rest.Maintenance.Alerts.Heartbeat = ""
		}
	}
	return &rest
}

// UnmentionedKeys returns the age keys that the file takes from its base without a mention.
func UnmentionedKeys(e *Estate) (keys []string) {
	for _, thing := range e.inherited {
		if thing.Field == "secrets.recipients" {
			keys = append(keys, e.Secrets.Recipients...)
		}
		for _, p := range e.People {
			if thing.Field == "people.[]" && p.Name == thing.Name {
				keys = append(keys, p.AgeKey)
			}
		}
	}
	return keys
}

// LeaveOut is Without for the text of the file.
func (w Whole) LeaveOut(things []Inherited) {
	for _, thing := range things {
		keys := strings.Split(thing.Field, ".")
		if !thing.IsReceiver() { // the rest of its section is useless without it
			keys = keys[:len(keys)-1]
		}
		if thing.IsSetting() {
			last := len(keys) - 1
			deleteKeys(valueAt(w.Root, keys[:last]...), func(key string) bool { return key == keys[last] })
		}
	}
}

// EncryptNothingTo removes age keys from the recipients. Their people stay for the sake of the tenants that name them,
// but as readers.
func (w Whole) EncryptNothingTo(keys []string) {
	isOne := func(n *yaml.Node) bool { return n != nil && slices.Contains(keys, n.Value) }
	if list := valueAt(w.Root, "secrets", "recipients"); list != nil {
		list.Content = slices.DeleteFunc(list.Content, isOne)
	}
	if people := valueAt(w.Root, "people"); people != nil {
		for _, person := range people.Content {
			if isOne(valueAt(person, "ageKey")) {
				deleteKeys(person, func(key string) bool { return key == "role" || key == "talos" })
				person.Content = append(person.Content, textNode("role"), textNode(string(PersonReader)))
			}
		}
	}
}
