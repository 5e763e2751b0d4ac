package e2e

import (
	"io"
	"os/exec"
	"strings"
	"unicode/utf8"

	"github.com/creack/pty"
	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/sim"
)

// The screen on which a first plan has to fit.
const screenLines, screenColumns = 40, 80

// screen runs bastide in a terminal of that size, and fails if it prints more or wider lines. Its output is the screen.
func screen(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: screen ARGUMENTS OF BASTIDE")
	}
	cmd := exec.Command(bastide, args...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = []string{"NO_COLOR=1"}
	for _, name := range []string{"HOME", "SCW_API_URL", "SCW_S3_ENDPOINT", "SCW_S3_USE_PATH_STYLE", "SCW_ACCESS_KEY", "SCW_SECRET_KEY",
		"SCW_DEFAULT_PROJECT_ID", "BASTIDE_KUBERNETES_RELEASES_URL",
		sim.ChartsVariable, sim.FactoryVariable, sim.RegistryVariable} {
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	person, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: screenLines, Cols: screenColumns})
	ts.Check(err)
	defer func() { _ = person.Close() }()
	raw, _ := io.ReadAll(person) // a terminal ends with an error
	_ = cmd.Wait()
	text := strings.ReplaceAll(string(raw), "\r", "")
	if n := strings.Count(text, "\n"); n > screenLines {
		ts.Fatalf("%d lines:\n%s", n, text)
	}
	for line := range strings.SplitSeq(text, "\n") {
		if utf8.RuneCountInString(line) > screenColumns {
			ts.Fatalf("the terminal breaks this line: %s", line)
		}
	}
	_, err = io.WriteString(ts.Stdout(), text)
	ts.Check(err)
}
