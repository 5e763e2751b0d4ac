package up

import (
	"testing"
	"time"

	"bastide/internal/operation"
)

type named struct{ operation.Target }

func (named) Command() string { return "bastide up env" }

// Without --try, the resumed run would keep a change that does not work.
func TestTheCommandThatResumesKeepsTheFlags(t *testing.T) {
	for want, o := range map[string]Options{
		"bastide up env": {Drain: 10 * time.Minute, Approved: "id"},
		"bastide up env --try 2m --drain-timeout 1m30s": {Try: 2 * time.Minute, Drain: 90 * time.Second},
		"bastide up env --ttl 4h --skip-check a":        {TTL: 4 * time.Hour, SkipChecks: []string{"a"}},
	} {
		if got := (&up{Options: o, Converger: &operation.Converger{Target: named{}}}).resume(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
