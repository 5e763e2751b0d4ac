package ui

import (
	"strings"

	"bastide/internal/outcome/problem"
)

// RecoveryQuota says whether the account's quotas would allow a recovery.
type RecoveryQuota struct {
	Recovery string            // restore or rebuild
	Findings []problem.Problem // the quotas that are too small
	Unread   string            // why it was not checked
	OnlyIn   []string          // the zones in which it fits, if it does not in all
}

type recoveryQuotaDocument struct {
	Recovery string            `json:"recovery"`
	State    string            `json:"state"` // fits, too-small or not-checked
	Findings []findingDocument `json:"findings"`
	Unread   string            `json:"unread,omitempty"`
	OnlyIn   []string          `json:"onlyIn,omitempty"`
}

func recoveryQuotaDocuments(all []RecoveryQuota) (out []recoveryQuotaDocument) {
	for _, q := range all {
		state := "fits"
		if q.Unread != "" {
			state = "not-checked"
		} else if len(q.Findings) > 0 {
			state = "too-small"
		}
		out = append(out, recoveryQuotaDocument{Recovery: q.Recovery, State: state,
			Findings: findingDocuments(q.Findings), Unread: q.Unread, OnlyIn: q.OnlyIn})
	}
	return out
}

func (t *text) recoveryQuota(q RecoveryQuota) string {
	switch {
	case q.Unread != "":
		return t.paint.yellow(t.wrap("not checked: whether a "+q.Recovery+" would fit your quotas: "+q.Unread, 2))
	case len(q.Findings) > 0:
		return t.paint.yellow("warning: a " + q.Recovery + " would not fit your quotas")
	}
	line := "note: the servers and volumes of a " + q.Recovery + " would fit your quotas"
	if len(q.OnlyIn) > 0 {
		line += " in " + strings.Join(q.OnlyIn, ", ")
	}
	return t.wrap(line, 2)
}
