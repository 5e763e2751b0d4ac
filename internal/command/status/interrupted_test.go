package status

import (
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/talos/diagnosis"
)

func TestALostTunnelIsNotBlamedOnTheNodes(t *testing.T) {
	type reading struct{ silent, interrupted bool }
	cut := reading{silent: true, interrupted: true}

	for name, want := range map[string]struct {
		readings []reading
		code     outcome.Code
	}{
		"it is cut once":                  {[]reading{cut, {}}, outcome.Done},
		"it is cut each time":             {[]reading{cut, cut, cut}, outcome.Unknown},
		"the cut does no harm":            {[]reading{{interrupted: true}}, outcome.Done},
		"the nodes are silent":            {[]reading{{silent: true}}, outcome.Failed},
		"they are silent after a cut too": {[]reading{cut, {silent: true}}, outcome.Failed},
	} {
		var interruptions int64
		left := want.readings
		st, err := readUninterrupted(func() int64 { return interruptions }, func() (*Status, error) {
			w := newWorld(t)
			if left[0].silent {
				w.loseQuorum(diagnosis.Silent)
			}
			if left[0].interrupted {
				interruptions++
			}
			left = left[1:]
			return w.Status, nil
		})

		code := outcome.CodeOf(err)
		if err == nil {
			code = Code(Judge("staging", st).Causes)
		}
		if code != want.code || len(left) > 0 {
			t.Errorf("%s: exit code %d, want %d; %d readings were left out", name, code, want.code, len(left))
		}
	}
}
