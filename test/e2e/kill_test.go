//go:build soak

package e2e

import (
	"os"
	"syscall"
	"testing"

	"bastide/internal/tier"
)

// After a SIGKILL at ten random moments of up, each followed by another run, there is the
// same estate: nothing twice, no leftovers, one Bootstrap.
func TestKilledAtRandomMoments(t *testing.T) {
	t.Parallel()
	p, e := perform(t)
	r := tier.Rand(t)
	kills := 0
	for kills < 10 {
		moment := 1 + r.IntN(18)
		code := until(t, p.Command(t.Context(), "up", p.Stage.Env, "--yes", "--output", "json"), moment, func(up *os.Process) {
			if err := up.Signal(syscall.SIGKILL); err != nil {
				t.Error(err)
			}
		})
		if code == 0 {
			break // it was through before that moment: the rest of the kills has nothing to hit
		}
		if code != -1 {
			t.Fatalf("up number %d ended by itself with exit code %d", kills+1, code)
		}
		kills++
	}
	if kills < 5 {
		t.Errorf("only %d kills hit a run; the moments lie too far apart", kills)
	}
	t.Logf("%d kills", kills)
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
	wholeOnce(t, p, e)
	oneBootstrap(t, p)
	play(t, p, 0, wipe(p, e)...)
	if left, err := p.Owned(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("left over: %v (%v)", left, err)
	}
}
