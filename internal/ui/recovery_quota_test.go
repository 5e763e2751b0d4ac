package ui

import (
	"testing"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

func TestRecoveryQuotas(t *testing.T) {
	golden(t, "recovery-quotas", []string{"text", "json"}, func(p Printer, _ *clock) {
		p.Diagnosis(Diagnosis{Estate: "staging", Sentence: "no problems found, 0 checks", Quotas: []RecoveryQuota{
			{Recovery: "restore", Unread: "the quotas could not be read"},
			{Recovery: "rebuild", OnlyIn: []string{"nl-ams-1"}},
			{Recovery: "rebuild", Findings: []problem.Problem{{Cause: problem.QuotaTooSmall, What: "your quota for PLAY2-MICRO is 3",
				Why: "a rebuild creates 2 and the project has 2", Advice: advice.Say("ask for more")}}},
		}})
	})
}
