package cli

import (
	"slices"

	"bastide/internal/estate"
)

// warningCommands print the warnings about the file. A person runs them after changing it; others would only repeat
// them.
var warningCommands = []string{
	"bastide init", "bastide validate", "bastide rehearse", "bastide plan", "bastide up", "bastide upgrade",
}

// pendingWarnings prints the warnings about the file once. They wait for the end of the plan, so that they stand next
// to its question.
type pendingWarnings func()

func (w pendingWarnings) show() {
	if w != nil {
		w()
	}
}

// showWarnings prints the warnings about the file, and then the line that acknowledges them.
func (a *app) showWarnings(e *estate.Estate) {
	if !slices.Contains(warningCommands, a.command) {
		return
	}
	warnings := e.Warnings()
	total := len(warnings)
	changesRehearsal := a.binding != nil && a.command != "bastide validate"
	notRealYet := a.command == "bastide init" || a.command == "bastide rehearse" || changesRehearsal
	if notRealYet {
		warnings = slices.DeleteFunc(warnings, e.ConcernsOnlyReal)
	}

	for _, w := range warnings {
		a.ui.Warn(w.Error())
	}
	if total > 0 && len(warnings) == total { // otherwise the line would accept a warning that the user has not seen
		a.ui.Notice("to accept the risk and hide this message, write `" + e.Acknowledgement() + "` in the file")
	}
}
