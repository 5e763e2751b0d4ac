package operation

import (
	"regexp"
	"time"

	"bastide/internal/outcome/shell"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// DrainChecks are the checks that a user can skip in a command that drains nodes.
func DrainChecks() []string { return []string{talos.BudgetsCheck, workload.PlacementCheck} }

// zeros are the 0m0s of 4h0m0s.
var zeros = regexp.MustCompile(`([hm])(0m)?0s$`)

// TimeFlag is a flag for the command that resumes a run; empty for no time.
func TimeFlag(flag string, d time.Duration) string {
	if d == 0 {
		return ""
	}
	return " " + flag + " " + shell.Word(zeros.ReplaceAllString(d.String(), "$1"))
}

// DrainFlag is --drain-timeout, unless it has its default.
func DrainFlag(d time.Duration) string {
	if d == reach.Defaults().Drain {
		return ""
	}
	return TimeFlag("--drain-timeout", d)
}
