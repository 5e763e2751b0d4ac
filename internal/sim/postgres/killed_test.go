//go:build cluster || soak

package postgres

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestMain lets the test program be the simulator of TestDiesWithTheSimulator.
func TestMain(m *testing.M) {
	if os.Getenv("BASTIDE_TEST_ENGINE") == "" {
		os.Exit(m.Run())
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	e, err := newEngine(ctx, Find())
	if err == nil {
		err = e.start(ctx, selfSigned())
	}
	if err != nil {
		fmt.Println("error", err)
		os.Exit(1)
	}
	fmt.Println(e.cmd.Process.Pid, e.dir)
	select {} // until it is killed
}

// An engine ends with a killed simulator, even if it runs as another user.
func TestDiesWithTheSimulator(t *testing.T) {
	if Find() == "" {
		t.Fatal("PostgreSQL is not installed (package postgresql)")
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "BASTIDE_TEST_ENGINE=1")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	number, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
	pid, err := strconv.Atoi(number)
	if err != nil || !strings.HasPrefix(filepath.Base(dir), "bastide-pg-") {
		t.Fatalf("the simulator says %q", line)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	args, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err == nil && strings.Contains(string(args), "\nUid:\t0\t") {
		t.Error("PostgreSQL runs as root")
	}
	if err := syscall.Kill(pid, 0); err != nil {
		t.Fatalf("PostgreSQL does not run: %v", err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it was killed
	for syscall.Kill(pid, 0) == nil && !zombie(pid) {
		select {
		case <-t.Context().Done():
			t.Fatal("PostgreSQL outlives the simulator")
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// zombie says whether a process has ended and only waits for init to notice,
// which in some containers it never does.
func zombie(pid int) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && strings.Contains(string(text), ") Z ")
}
