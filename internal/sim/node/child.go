package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"bastide/internal/sim/bound"
)

// child is a real process of a node: etcd or kube-apiserver. It always dies with the
// simulator.
type child struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error // why it ended, valid once done is closed
}

// launch starts a process that logs to a console. env is added to an environment without
// the host's proxies.
func (n *node) launch(argv, env []string, log *console) (*child, error) {
	if len(argv) == 0 || argv[0] == "" {
		return nil, errors.New("no program to run")
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.runDir, "TMPDIR=" + os.TempDir(),
		"GOGC=" + os.Getenv("GOGC"), "GOMAXPROCS=" + os.Getenv("GOMAXPROCS")}, env...)
	cmd.Dir = n.runDir
	cmd.Stdout, cmd.Stderr = log, log
	cmd.WaitDelay = gracefulStop
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c := &child{cmd: cmd, done: make(chan struct{})}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, context.Canceled
	}
	if err := bound.StartServer(cmd); err != nil {
		return nil, fmt.Errorf("starting %s: %w", argv[0], err)
	}
	n.children[c] = struct{}{}
	ended := n.farm.opt.Fabric.Runs(cmd.Process.Pid, n.source())
	n.wg.Go(func() {
		c.err = cmd.Wait()
		ended()
		close(c.done)
		n.mu.Lock()
		delete(n.children, c)
		n.mu.Unlock()
	})
	return c, nil
}

// lastWords is how many lines of a process are searched for the reason of its end. A
// program that panics prints it first, and then its threads.
const lastWords = 400

// tell reports that a process ended by itself, or could not be started.
func (n *node) tell(service string, err error) {
	said, _ := n.logOf(service).tail(lastWords)
	n.farm.opt.Host.Failed(service+" of "+n.hw.Name, err, said...)
}

// stop ends the process, at once or with a moment to end by itself.
func (c *child) stop(clean bool) {
	if c == nil {
		return
	}
	if clean {
		_ = c.cmd.Process.Signal(syscall.SIGTERM)
		t := time.NewTimer(gracefulStop)
		defer t.Stop()
		select {
		case <-c.done:
			return
		case <-t.C:
		}
	}
	_ = c.cmd.Process.Kill()
	<-c.done
}
