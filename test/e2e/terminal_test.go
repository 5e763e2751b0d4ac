package e2e

import (
	"bufio"
	"fmt"
	"os/exec"
	"strings"

	"github.com/creack/pty"
	"github.com/rogpeppe/go-internal/testscript"
)

// terminal runs bastide in a pseudo-terminal, and types one answer at each prompt. ^C and ^D are those
// keys. Its output is the screen, and then the exit code.
func terminal(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: terminal 'ARGUMENTS OF BASTIDE' ANSWER...")
	}
	cmd, answers := exec.Command(bastide, strings.Fields(args[0])...), args[1:]
	cmd.Dir = ts.MkAbs(".")
	for _, name := range []string{"HOME", "NO_COLOR", "SCW_API_URL", "SCW_ACCESS_KEY", "SCW_SECRET_KEY", "SCW_DEFAULT_PROJECT_ID",
		"BASTIDE_KUBERNETES_RELEASES_URL", "BASTIDE_BUILT_IN_VERSIONS"} {
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	person, err := pty.Start(cmd)
	ts.Check(err)
	defer func() { _ = person.Close() }() // hangs up on a program that still asks
	keys, in := strings.NewReplacer("^C\n", "\x03", "^D\n", "\x04"), bufio.NewReader(person)
	var screen strings.Builder
	for b, err := in.ReadByte(); err == nil; b, err = in.ReadByte() {
		if screen.WriteByte(b); !strings.HasSuffix(screen.String(), "]> ") {
			continue
		}
		if len(answers) == 0 {
			ts.Fatalf("one question too many:\n%s", &screen)
		}
		_, err = person.WriteString(keys.Replace(answers[0] + "\n"))
		ts.Check(err)
		answers = answers[1:]
	}
	_ = cmd.Wait() // the exit code says it
	if len(answers) > 0 {
		ts.Fatalf("nothing asked for %q:\n%s", answers, &screen)
	}
	fmt.Fprintf(ts.Stdout(), "%sexit code %d\n", strings.ReplaceAll(screen.String(), "\r", ""), cmd.ProcessState.ExitCode())
}
