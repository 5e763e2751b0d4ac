package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// runner plays each test in a process of its own.
type runner struct {
	programs map[string]*program // by folder
	fuzzTime string
}

// outcome is what one test has done. Its output is complete after a failure, and otherwise only explains skips.
type outcome struct {
	result result
	took   time.Duration
	output string
}

// program is linked for the first test of its package, and deleted after the last, because all together need
// some gigabytes.
type program struct {
	file string
	once sync.Once
	err  error
	left atomic.Int32
}

func newRunner(scratch string, tests []test, fuzzTime string) runner {
	r := runner{programs: map[string]*program{}, fuzzTime: fuzzTime}
	for _, t := range tests {
		if t.instrumented() {
			continue
		}
		if r.programs[t.Dir] == nil {
			r.programs[t.Dir] = &program{file: filepath.Join(scratch, fmt.Sprintf("%d.test", len(r.programs)))}
		}
		r.programs[t.Dir].left.Add(1)
	}
	return r
}

// instrumented reports whether a test needs a build of its own.
func (t test) instrumented() bool { return t.Part == races || t.Part == fuzz }

func (p *program) build(ctx context.Context, dir string) error {
	p.once.Do(func() {
		out, err := command(ctx, dir, "go", "test", "-tags", "soak", "-ldflags", "-s -w", "-c", "-o", p.file).CombinedOutput()
		if err != nil {
			p.err = fmt.Errorf("%s%w", out, err)
		}
	})
	return p.err
}

func (p *program) release() {
	if p.left.Add(-1) == 0 {
		_ = os.Remove(p.file) // its folder is deleted at the end in any case
	}
}

// forStacks is how long a test may outlast its own time-out, which ends it with the stacks of its goroutines. It also
// covers the build of an instrumented test.
const forStacks = 30 * time.Minute

func (r runner) run(ctx context.Context, t test, timeout time.Duration) outcome {
	if !t.instrumented() {
		p := r.programs[t.Dir]
		defer p.release()
		if err := p.build(ctx, t.Dir); err != nil {
			return outcome{result: failed, output: err.Error()}
		}
	}
	if fuzzing, _ := time.ParseDuration(r.fuzzTime); t.Part == fuzz && fuzzing > 0 { // it may also be a count
		timeout += fuzzing
	}

	ctx, cancel := context.WithTimeout(ctx, timeout+forStacks)
	defer cancel()
	cmd := r.commandFor(ctx, t)
	cmd.Args = append(cmd.Args, "-test.v", "-test.parallel=2", "-test.timeout="+timeout.String(),
		"-test.run", cmp.Or(t.only, t.pattern()))

	began := time.Now()
	out, err := cmd.CombinedOutput()
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually no child is left
	}

	o := judge(t, string(out))
	if err != nil {
		o = outcome{result: failed, output: string(out) + failingInput(t, string(out)) + err.Error()}
	}
	o.took = time.Since(began)
	return o
}

func (r runner) commandFor(ctx context.Context, t test) (cmd *exec.Cmd) {
	switch t.Part {
	case fuzz:
		return command(ctx, t.Dir, "go", "test", "-fuzz", t.pattern(), "-fuzztime", r.fuzzTime, "-fuzzminimizetime", "50x")
	case races:
		// Only the detector needs cgo. With it, a test that runs go would compile every package once more.
		cmd = command(ctx, t.Dir, "go", "test", "-tags", "cluster", "-race", "-exec", "env CGO_ENABLED=0")
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=1")
		return cmd
	}

	cmd = command(ctx, t.Dir, r.programs[t.Dir].file)
	cmd.Env = append(cmd.Environ(), "NODES=") // the record tells the two kinds of nodes apart
	if t.Part == realNodes {
		cmd.Env = append(cmd.Env, "NODES=real")
	}
	return cmd
}

var savedInput = regexp.MustCompile(`Failing input written to (\S+)`)

// failingInput returns the file that the fuzzer has written, because the clone that contains it is deleted.
func failingInput(t test, output string) string {
	m := savedInput.FindStringSubmatch(output)
	if m == nil {
		return ""
	}

	file := filepath.Join(t.Dir, m[1])
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error() + "\n"
	}
	return fmt.Sprintf("to repeat it, save these lines as %s:\n%s", file, text)
}

// verdictLine may begin in the middle of a line, after a test has printed something without a line break.
var verdictLine = regexp.MustCompile(`--- (PASS|SKIP): (\S+) \(`)

// judge reads the output of a program that has exited with 0. Go lets a test pass whose subtests have all skipped, or
// have not matched, so only the innermost tests count.
func judge(t test, output string) outcome {
	verdicts := verdictLine.FindAllStringSubmatch(output, -1)
	names := map[string][]string{}
	for _, v := range verdicts {
		name := v[2]
		meant := t.Name == wholePackage || strings.HasPrefix(name, t.Name+"/") || (name == t.Name && t.only == "")
		hasSubtests := slices.ContainsFunc(verdicts, func(other []string) bool {
			return strings.HasPrefix(other[2], name+"/")
		})
		if v[1] == "SKIP" || (meant && !hasSubtests) {
			names[v[1]] = append(names[v[1]], name)
		}
	}

	switch passes, skips := names["PASS"], names["SKIP"]; {
	case len(passes) > 0 && len(skips) > 0:
		return outcome{result: partial, output: explainSkips(t, skips, output)}
	case len(passes) > 0:
		return outcome{result: passed}
	case len(skips) > 0:
		return outcome{result: skipped, output: explainSkips(t, skips, output)}
	case t.only != "" && len(verdicts) > 0:
		return outcome{result: unmatched}
	}
	return outcome{result: failed, output: output + "the test did not run"}
}

// command ends with its children when the context does.
func command(ctx context.Context, dir, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	return cmd
}
