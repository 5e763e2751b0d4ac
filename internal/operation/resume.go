package operation

import (
	"regexp"
	"time"

	"bastide/internal/outcome/shell"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// DrainChecks returns the checks that a user can skip in a command that drains nodes.
func DrainChecks() []string { return []string{talos.BudgetsCheck, workload.PlacementCheck} }

// trailingZeros matches the 0m0s of 4h0m0s.
var trailingZeros = regexp.MustCompile(`([hm])(0m)?0s$`)

// TimeFlag formats a duration flag for the command that resumes a run. It returns nothing for a zero duration.
func TimeFlag(flag string, d time.Duration) string {
	if d == 0 {
		return ""
	}
	return " " + flag + " " + shell.Word(trailingZeros.ReplaceAllString(d.String(), "$1"))
}

// DrainFlag formats --drain-timeout. It returns nothing for the default.
func DrainFlag(d time.Duration) string {
	if d == reach.Defaults().Drain {
		return ""
	}
	return TimeFlag("--drain-timeout", d)
}
