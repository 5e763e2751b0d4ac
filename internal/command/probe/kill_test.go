package probe_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"bastide/internal/tier"
)

// killed runs a probe that the region kills after its nth change. It reports whether there were that many.
func (a *account) killed(sets string, nth int) bool {
	a.t.Helper()
	self, err := os.Executable()
	if err != nil {
		a.t.Fatal(err)
	}
	var said strings.Builder
	child := exec.CommandContext(a.t.Context(), self)
	child.Env = append(a.access.Environ(), "HOME="+a.dir, childVariable+"="+a.dir)
	child.Stderr = &said
	in, err := child.StdinPipe()
	if err == nil {
		err = child.Start()
	}
	if err != nil {
		a.t.Fatal(err)
	}
	a.call("POST", "/sim/faults", fmt.Sprintf("kill: [{nth: %d, pid: %d, when: after}]", nth, child.Process.Pid)+withoutLogins)
	_, _ = io.WriteString(in, sets)
	_ = in.Close()
	err = child.Wait()
	killed := decode[struct{ Killed []bool }](a.t, a.call("GET", "/sim/faults", "")).Killed[0]
	a.call("DELETE", "/sim/faults", "")
	if err != nil && !killed {
		a.t.Fatalf("%v: %s", err, &said)
	}
	return killed
}

// A kill before a change leaves what a kill after the one before it does. The next run is a free probe, or
// the sweep of destroy.
func TestKilledAtEveryChange(t *testing.T) {
	t.Parallel()
	const lanes = 8
	sets := tier.Pick("database", "database", "all")
	step := tier.Pick(2*lanes, lanes, 1)
	for lane := range tier.Pick(2, 2, lanes) {
		t.Run(fmt.Sprint(lane), func(t *testing.T) {
			t.Parallel()
			a := newAccount(t)
			kills := 0
			for n := 1 + lane*step; a.killed(sets, n) && !t.Failed(); n += step * tier.Pick(2, 2, lanes) {
				kills++
				if (kills+lane)%2 == 0 {
					a.probe(options())
				} else if _, err := a.sweep(false); err != nil {
					t.Errorf("after change %d: %v", n, err)
				}
				a.unchanged()
				t.Logf("killed after change %d", n)
			}
			a.unchanged()
			if kills == 0 {
				t.Error("no probe was killed")
			}
		})
	}
}
