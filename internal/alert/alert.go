// Package alert tells a person when a problem begins, and when it ends.
//
// A round lists what is wrong now, and a receiver needs the difference to what it was told before. Alertmanager
// can be asked for that. A webhook cannot, so a small record remembers it; see Memory.
//
// Each receiver's record also lists a new alert as undelivered before the first call, and until the receiver has
// accepted it. So a later round sends it after a failure or a kill, even if the problem has ended by then.
//
// An address can be a secret, down to its host. No error or trace of this package has a part of one, or the text
// of an answer, which could repeat it.
package alert

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"bastide/internal/outcome/problem"
)

// Role says how much of an estate a round can see. The empty role stands for any round.
type Role string

// The roles. They are stored with open alerts, so they never change.
const (
	Reader      Role = "reader"
	TalosReader Role = "reader-with-talos"
	InCluster   Role = "in-cluster"
	Admin       Role = "admin"
)

// Covers says whether a role sees at least as much as another one.
func (r Role) Covers(other Role) bool {
	order := []Role{Reader, TalosReader, InCluster, Admin}
	return slices.Index(order, r) >= slices.Index(order, other)
}

func wider(a, b Role) Role {
	if a == InCluster || b == InCluster { // an admin's round may be the only one for weeks, so the pod has to end it
		return InCluster
	}
	if a.Covers(b) {
		return a
	}
	return b
}

// Identity is the part of an alert that stays the same while it is open.
type Identity struct {
	Name     string           `json:"name"`
	Subject  string           `json:"subject"`
	Severity problem.Severity `json:"severity"`
}

// Alert is one problem.
type Alert struct {
	Identity
	Cause, Summary, Advice, Command string

	Task  string   // what found it, if it was not the status
	Role  Role     // the role that a round needs to see whether it has ended
	Hides []string // the subjects of its consequences
	since time.Time
	// region keeps apart the alerts of an estate and of its rebuild. It is empty for one that an older release has
	// opened, which has to end with the same labels.
	region string
}

// Round is what one round found.
type Round struct {
	Estate, Project string
	Region          string
	At              time.Time
	Alerts          []Alert
	// Sees says whether the round would have found an open alert again. nil sees none.
	Sees func(Alert) bool
	// Simulated is true for an estate in a simulated region. It has the name and the project of a real one, so its
	// alerts are marked and kept apart.
	Simulated bool
}

// inRegion gives the round's region to its alerts.
func (r Round) inRegion() Round {
	r.Alerts = slices.Clone(r.Alerts)
	for i := range r.Alerts {
		r.Alerts[i].region = r.Region
	}
	return r
}

// compare sorts alerts by what became of them since some were open. Those that last have their newest text.
func (r Round) compare(open []Alert) (began, lasting, ended []Alert) {
	for _, a := range r.Alerts {
		if find(open, a.Identity) < 0 && find(began, a.Identity) < 0 {
			began = append(began, a)
		}
	}
	for _, was := range open {
		switch i := find(r.Alerts, was.Identity); {
		case i >= 0:
			now := r.Alerts[i]
			now.since = was.since
			now.region = was.region
			now.Role = wider(was.Role, now.Role)
			lasting = append(lasting, now)
		case r.Sees == nil || !r.Sees(was) || slices.ContainsFunc(r.Alerts, was.hiddenBy):
			lasting = append(lasting, was)
		default:
			ended = append(ended, was)
		}
	}
	return began, lasting, ended
}

func (a Alert) hiddenBy(other Alert) bool {
	milder := slices.Index(problem.Severities, other.Severity) < slices.Index(problem.Severities, a.Severity)
	return (other.Subject == a.Subject && !milder) || slices.Contains(other.Hides, a.Subject)
}

func find(all []Alert, id Identity) int {
	return slices.IndexFunc(all, func(a Alert) bool { return a.Identity == id })
}

// without returns those of all that are not among others.
func without(all, others []Alert) []Alert {
	return slices.DeleteFunc(slices.Clone(all), func(a Alert) bool { return find(others, a.Identity) >= 0 })
}

// The label source tells these alerts from those of Prometheus. A test has its own, so that no round ends it.
const (
	sourceRound = "bastide"
	sourceTest  = "bastide-test"
)

// Item is an alert as Alertmanager's API and its webhooks have it.
type Item struct {
	Status      string            `json:"status,omitempty"` // firing or resolved; only in a Message
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
	Fingerprint string            `json:"fingerprint,omitempty"` // only in a Message
}

func (r Round) labels(source string) map[string]string {
	labels := map[string]string{"source": source, "estate": r.Estate, "project": r.Project}
	if r.Simulated {
		labels[labelSimulated] = "true"
	}
	return labels
}

const labelSimulated = "simulated"

// account tells the estate from its namesakes, in fingerprints and in the names of records.
func (r Round) account() string {
	if r.Simulated {
		return labelSimulated + "/" + r.Project
	}
	return r.Project
}

func (r Round) item(source string, a Alert, ends time.Time) Item {
	it := Item{Labels: r.labels(source), Annotations: map[string]string{}, StartsAt: a.since.UTC(), EndsAt: ends.UTC()}
	it.Labels["alertname"] = a.Name
	it.Labels["subject"] = a.Subject
	it.Labels["severity"] = string(a.Severity)
	if a.region != "" {
		it.Labels["region"] = a.region
	}
	annotations := map[string]string{
		"cause": a.Cause, "summary": a.Summary, "advice": a.Advice, "command": a.Command, "task": a.Task,
		"role": string(a.Role),
	}
	if cause, known := problem.Named(cmp.Or(a.Cause, a.Name)); known {
		annotations["runbook"] = cause.Link()
		// Receivers make a link of this one, so it has to be a web address.
		if link, err := url.Parse(cause.Link()); err == nil && link.IsAbs() {
			annotations["runbook_url"] = cause.Link()
		}
	}
	for name, text := range annotations {
		if text != "" {
			it.Annotations[name] = text
		}
	}
	return it
}

func startingAt(t time.Time, all []Alert) []Alert {
	all = slices.Clone(all)
	for i := range all {
		all[i].since = t
	}
	return all
}
