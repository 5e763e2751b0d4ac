package health

import (
	"testing"
)

func TestLastLogLines(t *testing.T) {
	for _, c := range []struct{ name, log, want string }{
		{"an error before all that it can do", "starting\ninvalid value \"often\" for flag -heartbeat-interval: parse error\nUsage:\n  --name\n  --quota\n", `invalid value "often" for flag -heartbeat-interval: parse error`},
		{"the same from start to start", "Error: invalid argument \"forever\"\nError: invalid argument \"forever\"\n", `Error: invalid argument "forever"`},
		{"an older error of another kind",
			"E1221 leaderelection.go:452] \"Error retrieving lease lock\" err=\"timeout\"\nError: unknown flag: --event-tttl\n",
			"Error: unknown flag: --event-tttl"},
		{"the program's own log", "E1221 run.go:72] \"command failed\" err=\"no such file\"\nI1221 shutting down\n", `E1221 run.go:72] "command failed" err="no such file"`},
		{"a container's", "2026-12-23T20:15:49Z stderr F Error: unknown flag: --ttl\n2026-12-23T20:15:50Z stderr F Error: unknown flag: --ttl\n",
			"Error: unknown flag: --ttl"},
		{"nothing that tells", "one\ntwo\nthree\n", "two / three"},
		{"nothing", "", ""},
	} {
		if got := Telling(c.log); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
