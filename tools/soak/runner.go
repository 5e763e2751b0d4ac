package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// runner plays each test in a process of its own. It has the test program of each package, by folder.
type runner map[string]*program

// program is linked for the first test of its package, and deleted after the last, because all together need
// some gigabytes.
type program struct {
	file string
	once sync.Once
	err  error
	left atomic.Int32
}

func newRunner(scratch string, tests []test) runner {
	r := runner{}
	for _, t := range tests {
		if r[t.Dir] == nil {
			r[t.Dir] = &program{file: filepath.Join(scratch, fmt.Sprintf("%d.test", len(r)))}
		}
		r[t.Dir].left.Add(1)
	}
	return r
}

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

// run returns all output of a test that failed, and the reason of one that was skipped.
func (r runner) run(ctx context.Context, t test) (result, string) {
	p := r[t.Dir]
	defer p.release()
	if err := p.build(ctx, t.Dir); err != nil {
		return failed, err.Error()
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name), "/", "$/^") + "$"
	cmd := command(ctx, t.Dir, p.file, "-test.v", "-test.parallel=2", "-test.timeout=24h", "-test.run", pattern)
	if t.Part == realNodes {
		cmd.Env = append(cmd.Environ(), "NODES=real")
	}
	out, err := cmd.CombinedOutput()
	switch text := string(out); {
	case err != nil:
		return failed, text + err.Error()
	case strings.Contains(text, "--- PASS: "+t.Name+" ("):
		return passed, ""
	case strings.Contains(text, "--- SKIP: "+t.Name+" ("):
		return skipped, strings.Join(logLine.FindAllString(text, 1), "")
	default:
		return failed, text + "the test did not run"
	}
}

var logLine = regexp.MustCompile(`(?m)^ +\w+\.go:\d+: .+`)

// command ends with its children when the context does.
func command(ctx context.Context, dir, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	return cmd
}
