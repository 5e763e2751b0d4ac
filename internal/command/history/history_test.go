package history

import (
	"strings"
	"testing"
)

//nolint:lll // it has long lines of data
func TestLastStarted(t *testing.T) {
	const planned = `{"at":"2026-12-24T06:00:00Z","phase":"begun"}
{"at":"2026-12-24T06:01:00Z","phase":"planned","plan":[{"step":"machine/w-1","op":"update","node":"w-1"},{"step":"machine/w-2","op":"update","node":"w-2"}]}
`
	const (
		started = `{"at":"2026-12-24T06:02:00Z","phase":"started","step":"machine/w-1"}` + "\n"
		later   = `{"at":"2026-12-24T06:03:00Z","phase":"of a later version"}` + "\n"
		stopped = `{"at":"2026-12-24T06:04:00Z","phase":"ended","error":"stopped","interrupted":true}` + "\n"
	)
	for _, c := range []struct {
		lines, node, want string
		result            Result
	}{
		{planned + started + later + stopped, "w-1", "06:02", Interrupted},
		{planned + started + stopped, "w-2", "", Interrupted},
		{planned, "w-2", "06:01", Killed},
		{planned, "w-3", "", Killed},
	} {
		r, err := Parse([]byte(c.lines))
		at, found := LastStarted([]Run{r}, func(_ Run, s Step) bool { return s.Node == c.node })
		if err != nil || r.Result != c.result || found != (c.want != "") || !strings.Contains(at.String(), c.want) {
			t.Errorf("%s in a run that is %s: %s, %t, %v; want %q", c.node, r.Result, at, found, err, c.want)
		}
	}
}
