package secrets

import (
	"strings"

	"bastide/internal/vault"
)

// StillKnown says what admins who left may still have. env is quoted for a command.
func StillKnown(t vault.Turnover, env string) []string {
	rotate := "to replace all of it, run `bastide secrets rotate " + env + "`"
	switch {
	case len(t.Left) > 0:
		return []string{"the old key of " + strings.Join(t.Left, ", ") + " still opens older copies of the secrets bundle, such as those in git, " +
			"and so everything in the cluster; " + rotate}
	case t.Untold:
		return []string{"the secrets bundle did not record its recipients; if you removed one, that key still opens older copies, such as those in git; " + rotate}
	}
	return nil
}
