package talos

import (
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

func TestARestoreWaitsOnceForADeadWorker(t *testing.T) {
	const usual = 3 * time.Minute
	worker := estate.Node{Name: "web-1", Role: estate.RoleWorker}
	silent := sight{node: worker, powered: true, contact: reach.Contact{State: reach.Unreachable}}

	for name, c := range map[string]struct {
		next             sight
		restoring, waits bool
	}{
		"the restore has stopped it": {sight{node: worker, off: true}, true, false},
		"another command has":        {sight{node: worker, off: true}, false, true},
		"it has answered":            {sight{node: worker, powered: true, contact: reach.Contact{State: reach.Ours}}, true, true},
	} {
		var s Silences
		s.note([]sight{silent}, []string{worker.Name}, usual, c.restoring)
		s.note([]sight{c.next}, nil, usual, c.restoring)

		if limit := s.patience(worker.Name, usual); (limit == usual) != c.waits {
			t.Errorf("%s: the next survey waits for %s", name, limit)
		}
	}
}
