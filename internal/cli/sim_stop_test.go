package cli_test

import (
	"os/exec"
	"strconv"
	"testing"

	"bastide/internal/outcome"
)

func TestSimStopTakesTheFolderOfARehearsal(t *testing.T) {
	s := newStage(t)
	for _, args := range [][]string{{s.Dir}, {"--dir", s.Dir}, {s.Region}, {"--dir", s.Region}} {
		process := exec.CommandContext(t.Context(), "sleep", "60") // it plays the region, which runs in this process
		s.must(process.Start())
		go func() { _ = process.Wait() }()
		s.setAccess("pid", []byte(strconv.Itoa(process.Process.Pid)))

		s.want(outcome.Done, "stopped the simulated region", append([]string{"sim", "stop"}, args...)...)
	}
	s.want(outcome.Refused, "the folder is named twice", "sim", "stop", s.Dir, "--dir", s.Region)
}
