package ledger

import (
	"cmp"
	"errors"
	"testing"
)

func TestRulesForLocalData(t *testing.T) {
	accident := LocalStep{}
	refused := LocalStep{Command: "up", Consents: true, Exit: 3, Exists: true}
	for name, c := range map[string]struct {
		steps            []LocalStep
		accept, hostPath bool
		broken           Rule
	}{
		"a repair deletes":    {steps: []LocalStep{{Command: "maintain"}}, broken: DiskRule},
		"a named node":        {steps: []LocalStep{{Command: "node", Consents: true}}},
		"a refused consent":   {steps: []LocalStep{refused, {Command: "up"}}, broken: DiskRule},
		"a killed consent":    {steps: []LocalStep{{Command: "up", Consents: true, Exit: -1, Exists: true}, {Command: "up"}}},
		"an empty volume":     {steps: []LocalStep{accident, {Command: "up", PodOn: "new"}}, broken: LossRule},
		"a healthy status":    {steps: []LocalStep{accident, {Command: "status"}}, broken: LossRule},
		"an accepted loss":    {steps: []LocalStep{accident, {Command: "status", PodOn: "new"}}, accept: true},
		"a replaced volume":   {steps: []LocalStep{{Command: "node", Consents: true, PodOn: "new"}}, broken: LossRule},
		"a replaced hostPath": {steps: []LocalStep{{Command: "node", Consents: true, PodOn: "new"}}, hostPath: true},
		"an exchanged disk":   {steps: []LocalStep{{PodOn: "new"}}, broken: LossRule},
	} {
		l := Local{Disk: "old"}
		var err error
		for _, step := range c.steps {
			err = cmp.Or(err, l.Judge(step, c.hostPath))
			if c.accept {
				l.Accept()
			}
		}
		var got Rule
		if broken, is := errors.AsType[*Violation](err); is {
			got = broken.Rule
		}
		if got != c.broken {
			t.Errorf("%s: %v, want %q", name, err, c.broken)
		}
	}
}
