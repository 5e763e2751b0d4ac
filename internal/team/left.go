package team

import (
	"fmt"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/vault"
)

// StillKnown says what admins who left may still have.
func StillKnown(t vault.Turnover) []string {
	replace := fmt.Sprintf("to replace all of it, run `%s`", rotate)
	switch {
	case len(t.Left) > 0:
		return []string{"the old key of " + strings.Join(t.Left,
			", ") + " still opens older copies of the secrets bundle, such as those in git, " +
			"and so everything in the cluster; " + replace}
	case t.Untold:
		return []string{
			"the secrets bundle did not record its recipients; if you removed one, that key still opens older copies, " +
				"such as those in git; " + replace,
		}
	}
	return nil
}

// rotate is the command that ends what a person still knows after they left.
var rotate = advice.Bastide("secrets", "rotate", advice.Env)
