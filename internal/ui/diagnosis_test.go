package ui

import (
	"testing"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

func TestDiagnosis(t *testing.T) {
	golden(t, "diagnosis", []string{"text", "ascii", "color", "json"}, func(p Printer, _ *clock) {
		p.Diagnosis(Diagnosis{Estate: "staging", Sentence: "could not run 1 of 3 checks; the others found 1 problem", Checks: []Examined{
			{Name: "open-ports", State: "well"},
			{Name: "unused-volumes", State: "found", Findings: []problem.Problem{{Cause: problem.UnusedVolumes,
				What: "volume scratch (5f2e) in fr-par-1", Why: "you pay for it, and no server uses it",
				Advice: advice.Sayf("if you do not need its data: %s",
					advice.Command{"scw", "block", "volume", "delete", "5f2e", "zone=fr-par-1"})}}},
			{Name: "default-route", State: "unread", Unread: "the gateways could not be listed: Scaleway answered 403"},
		}})
	})
}
