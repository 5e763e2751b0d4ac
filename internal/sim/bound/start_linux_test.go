package bound

import (
	"os/exec"
	"strings"
	"testing"
)

func TestOnlyAServerGetsMoreTimerSlack(t *testing.T) {
	ordinary := slackOfChild(t, (*exec.Cmd).Start)

	if got := slackOfChild(t, StartServer); got != "1000000" {
		t.Errorf("a server has a slack of %s ns, want a millisecond", got)
	}
	if got := slackOfChild(t, Start); got != ordinary {
		t.Errorf("the next program has a slack of %s ns, want %s", got, ordinary)
	}
}

// slackOfChild starts a program, and returns the timer slack that the kernel reports to it.
func slackOfChild(t *testing.T, start func(*exec.Cmd) error) string {
	t.Helper()
	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), "cat", "/proc/self/timerslack_ns")
	cmd.Stdout = &out

	if err := start(cmd); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(out.String())
}
