package ui

import (
	"testing"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

func TestWarningsOfDoctor(t *testing.T) {
	golden(t, "doctor-warnings", []string{"text", "json"}, func(p Printer, _ *clock) {
		p.Diagnosis(Diagnosis{Estate: "staging", Sentence: "no problems found, 0 checks", Warnings: []Examined{
			{Name: "single-node-hosts", State: "unread", Unread: "the Services could not be listed"},
			{Name: "no-spare-room", State: "found", Findings: []problem.Problem{{Cause: problem.NoSpareRoom,
				What: "node web-1", Why: "the other nodes have no room for 1 pod", Advice: advice.Say("add a node")}}},
		}})
	})
}
