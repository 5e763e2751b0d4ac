// Package problem has the one type for something that is wrong with an estate, and the catalogue of all causes.
//
// status, doctor, verify, the checks before a purchase, maintain and alerts all report a Problem. Code decides by its
// Cause and its Subject, and never by its sentences, so a message can be reworded without a change of behaviour.
//
// # Add a cause
//
//  1. Copy an entry in the causes_*.go file of its topic, and write its severity, its meaning and what to do. topic.go
//     lists the topics. There is no other way to get a Cause, so each cause has an entry in the manual.
//  2. Return a Problem with that cause from the code that finds it. The package comments of command/status,
//     command/doctor and command/maintain say where.
//  3. Run make generate, which writes docs/problems.md and records the name. A released name never changes.
package problem

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
)

// Problem is one thing that is wrong, with all that follows from it.
type Problem struct {
	Cause   Cause
	Subject string   // what has the problem: a node, a step of the plan, the control plane
	Nodes   []string // the nodes that it is about
	What    string   // what is wrong
	Why     string   // the reason; may be empty
	Advice  advice.Advice
	Err     error // of the reading that failed; only for BackupUnread

	InApplication bool // it is inside an application, and not of the edge or the cluster
	ByTenant      bool // a tenant can cause it at will, and it harms only that tenant

	Consequences []Consequence
	Impact       string // the consequence that Text names; see Explain
	impactCause  Cause
}

// Consequence is something that is wrong because of a problem, and ends with it.
type Consequence struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
}

// Explain makes another problem a consequence of this one. Grouping must hide nothing, so the text names the worst
// consequence if it is more severe than the problem itself, or is a host that is down.
func (p *Problem) Explain(other Problem) {
	p.Consequences = append(p.Consequences, Consequence{Subject: other.Subject, Text: other.Text()})

	worse := slices.Index(Severities, other.Severity()) > slices.Index(Severities, p.Severity())
	switch {
	case other.Cause == HostUnserved && p.impactCause == HostUnserved:
		p.Impact = strings.TrimSuffix(p.Impact, moreHosts) + moreHosts
	case other.Cause == HostUnserved || worse:
		p.Impact, p.impactCause = other.What, other.Cause
	}
}

const moreHosts = ", among others"

// Severity returns that of the problem's cause, or of its worst consequence. No tenant can wake an admin.
func (p Problem) Severity() Severity {
	if p.ByTenant {
		return Warning
	}
	return cmp.Or(p.impactCause, p.Cause).Entry().Severity
}

// Text is what is wrong, why, and what follows from it, in one sentence.
func (p Problem) Text() string {
	text := p.What
	if p.Why != "" {
		text += ": " + p.Why
	}
	if p.Impact != "" {
		text += "; as a result, " + p.Impact
	}
	return text
}

// String is the problem and its advice, in one sentence.
func (p Problem) String() string {
	if p.Advice.IsZero() {
		return p.Text()
	}
	return p.Text() + "; " + p.Advice.Text
}

// InOneLine returns the problem with semicolons for its line breaks, for lists and alerts that have a line for each.
func (p Problem) InOneLine() Problem {
	for _, text := range []*string{&p.What, &p.Why, &p.Advice.Text} {
		*text = strings.ReplaceAll(strings.TrimSpace(*text), "\n", "; ")
	}
	return p
}
