package ui

import (
	"fmt"
	"strings"

	"bastide/internal/outcome/problem"
)

// Diagnosis is the result of doctor.
type Diagnosis struct {
	Estate   string
	Sentence string
	Checks   []Examined

	Warnings    []Examined // checks that do not count for the exit code
	NotCompared []string   // what a reader's checks leave out
	Quotas      []RecoveryQuota
}

// Examined is one check. If Unread says why it failed, the lack of findings means nothing.
type Examined struct {
	Name     string
	State    string // well, found or unread
	Findings []problem.Problem
	Unread   string
}

// diagnosisDocument is a Diagnosis in JSON. Its findings have other fields than the problems of status.
type diagnosisDocument struct {
	Estate      string                  `json:"estate"`
	Sentence    string                  `json:"sentence"`
	Checks      []examinedDocument      `json:"checks"`
	Warnings    []examinedDocument      `json:"warnings,omitempty"`
	NotCompared []string                `json:"notCompared,omitempty"`
	Quotas      []recoveryQuotaDocument `json:"quotas,omitempty"`
}

type examinedDocument struct {
	Name     string            `json:"name"`
	State    string            `json:"state"`
	Findings []findingDocument `json:"findings"`
	Unread   string            `json:"unread,omitempty"`
}

type findingDocument struct {
	What    string `json:"what"`
	Why     string `json:"why"`
	Fix     string `json:"fix"`
	Cause   string `json:"cause"`
	Command string `json:"command,omitempty"` // the one to run first
}

func diagnosisDocumentOf(d Diagnosis) diagnosisDocument {
	return diagnosisDocument{Estate: d.Estate, Sentence: d.Sentence, Checks: examinedDocuments(d.Checks),
		Warnings: examinedDocuments(d.Warnings), NotCompared: d.NotCompared, Quotas: recoveryQuotaDocuments(d.Quotas)}
}

func examinedDocuments(all []Examined) []examinedDocument {
	checks := []examinedDocument{}
	for _, c := range all {
		findings := findingDocuments(c.Findings)
		checks = append(checks, examinedDocument{Name: c.Name, State: c.State, Findings: findings, Unread: c.Unread})
	}
	return checks
}

func findingDocuments(all []problem.Problem) []findingDocument {
	findings := []findingDocument{}
	for _, p := range all {
		findings = append(findings, findingDocument{
			What:    p.What,
			Why:     p.Why,
			Fix:     p.Advice.Text,
			Cause:   p.Cause.String(),
			Command: p.Advice.Command.String(),
		})
	}
	return findings
}

func writeFindings(b *strings.Builder, all []problem.Problem) {
	for _, f := range all {
		fmt.Fprintf(b, "    %s\n      why: %s\n      fix: %s\n", f.What, f.Why,
			strings.ReplaceAll(strings.TrimSpace(f.Advice.Text), "\n", "\n           "))
	}
}

// writeCheck writes a check, with its findings below it. heading is its line if it has found something.
func (t *text) writeCheck(b *strings.Builder, c Examined, heading string) {
	switch c.State {
	case "well":
		if t.o.Verbose {
			fmt.Fprintf(b, "%s %s\n", t.tick(true), c.Name)
		}
	case "unread":
		fmt.Fprintf(b, "%s\n", t.paint.yellow("? "+c.Name+": not known, "+c.Unread))
	default:
		fmt.Fprintf(b, "%s\n", heading)
	}
	writeFindings(b, c.Findings)
}

// Diagnosis prints each check that did not pass, with its findings below it. --verbose adds the others.
func (t *text) Diagnosis(d Diagnosis) {
	var b strings.Builder
	for _, c := range d.Checks {
		t.writeCheck(&b, c, t.paint.red(t.tick(false)+" "+c.Name))
	}
	for _, c := range d.Warnings {
		t.writeCheck(&b, c, t.paint.yellow("warning: "+c.Name))
	}
	for _, q := range d.Quotas {
		b.WriteString(t.recoveryQuota(q) + "\n")
		writeFindings(&b, q.Findings)
	}
	if len(d.NotCompared) > 0 {
		b.WriteString(t.wrap("note: "+NotComparedNote(d.NotCompared), 2) + "\n")
	}
	b.WriteString(t.paint.bold(d.Estate+": ") + d.Sentence + t.simulatedMark() + "\n")
	t.result(b.String())
}
