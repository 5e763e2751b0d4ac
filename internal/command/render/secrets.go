package render

import (
	"context"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/secretref"
	"bastide/internal/session"
)

// ReadPatchSecrets makes Machines fill in the secrets that patches refer to, in place of stand-ins.
func ReadPatchSecrets(ctx context.Context, s *session.Session) error {
	return s.Values.Need(ctx, secretref.InPatches(s.Estate).Names())
}

// CheckSecrets names passwords in the clear, variables, templates and files of SOPS. It comes before Check,
// whose errors these may explain.
func CheckSecrets(e *estate.Estate) (estate.Problems, error) { return secretref.Check(e) }

// StandInAdvice is for an error of Check about a patch with references; empty for others.
func StandInAdvice(e *estate.Estate, err error) string {
	var named secretref.Uses
	for _, u := range secretref.InPatches(e) {
		if strings.Contains(err.Error(), u.Patch) {
			named = append(named, u)
		}
	}
	if len(named) == 0 {
		return ""
	}
	return "validate fills in a stand-in for " + strings.Join(named.Names(),
		", ") + "; if a field refuses its form, give the secret an example in secrets.values"
}
