package door

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/term"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// grace is how long a cancelled child may take to end.
const grace = 10 * time.Second

const kubeconfigFile = "kubeconfig"

// Child is a program to run with access to the nodes.
type Child struct {
	Estate string // names the private directory
	Argv   []string
	Shell  bool     // Argv is UserShell, whose prompt gets the estate's name
	Env    []string // the parent's environment
	Stdin  io.Reader
	Stdout io.Writer
	Stderr io.Writer
	// Kubeconfig and Talosconfig become files that only the user can read, until the run
	// ends. If one is nil, its file is empty, so that the program cannot use another
	// cluster's configuration.
	Kubeconfig  []byte
	Talosconfig []byte
	Proxy       ProxyConfig
	Prepare     Prepare // optional
	// Pinned names more variables that a shell sets again after the user's start files.
	Pinned []string
}

// Prepare runs before the program starts. It gets the private folder of the run and the path of the kubeconfig.
// It returns more arguments, and what to do when the program has ended.
type Prepare func(dir, kubeconfig string) (args []string, end func(), err error)

// Run runs a program behind the door and returns its exit code, or 128 plus the signal's
// number. The error says why it could not run.
//
// The program handles signals: on a terminal it gets Ctrl-C itself, and bastide passes on
// the signals that it gets. bastide ends when the program does. So neither ctx nor the
// door's context may end with a signal. When ctx ends, the program gets SIGTERM and, after
// ten seconds, SIGKILL.
func (d *Door) Run(ctx context.Context, c Child) (code int, err error) {
	return c.run(ctx, func(ctx context.Context) (*Proxy, error) { return d.Proxy(ctx, c.Proxy) })
}

// Run runs a program that reaches the nodes without a door, like Door.Run.
func (c Child) Run(ctx context.Context) (code int, err error) { return c.run(ctx, nil) }

func (c Child) run(ctx context.Context, open func(context.Context) (*Proxy, error)) (code int, err error) {
	if len(c.Argv) == 0 {
		return 0, outcome.Refuse("door needs a command to run", "none was given",
			advice.Sayf("write it after --, as in: %s", advice.Kubectl("get", "nodes")))
	}
	program, err := exec.LookPath(c.Argv[0])
	if err != nil {
		return 0, outcome.Refuse(c.Argv[0]+" cannot be run", err.Error(), howToGet(c.Argv[0])).Because(err)
	}
	// Catch signals before there is anything to clean up.
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2)
	defer signal.Stop(signals)

	var proxy *Proxy
	if open != nil {
		if proxy, err = open(context.WithoutCancel(ctx)); err != nil {
			return 0, err
		}
		defer proxy.Close()
	}
	l, err := newRunDir(c.Estate)
	if err != nil {
		return 0, err
	}
	defer l.remove()
	cmd, err := c.command(program, l, proxy)
	if err != nil {
		return 0, err
	}
	if c.Prepare != nil {
		args, end, err := c.Prepare(l.dir, filepath.Join(l.dir, kubeconfigFile))
		if err != nil {
			return 0, err
		}
		defer end()
		cmd.Args = append(cmd.Args, args...)
	}
	return supervise(ctx, cmd, l, signals)
}

// howToGet is the advice if a program was not found.
func howToGet(program string) string {
	switch program {
	case "kubectl":
		return "install it as https://kubernetes.io/docs/tasks/tools/ says, or build it with `make tools` in bastide's source"
	case "talosctl":
		return "install it from https://github.com/siderolabs/talos/releases, or build it with `make tools` in bastide's source"
	}
	return "install it, or correct the command"
}

func (c Child) command(program string, l *runDir, proxy *Proxy) (*exec.Cmd, error) {
	kubeconfig, err := l.put(kubeconfigFile, orEmpty(c.Kubeconfig))
	if err != nil {
		return nil, err
	}
	talosconfig, err := l.put("talosconfig", orEmpty(c.Talosconfig))
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, c.Argv[1:]...) // not CommandContext, which would kill at once
	cmd.Args[0] = c.Argv[0]
	cmd.Env = append(without(configured(c.Env, kubeconfig, talosconfig), EstateVariable), EstateVariable+"="+c.Estate)
	if proxy != nil {
		cmd.Env = throughProxy(cmd.Env, proxy.door.cfg.Network, proxy.URL())
	}
	if c.Shell {
		if err := startShell(cmd, l, proxy != nil, c.Pinned); err != nil {
			return nil, err
		}
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Stdin, c.Stdout, c.Stderr
	cmd.WaitDelay = grace // for a grandchild that keeps the output open
	// On a terminal the child stays in our process group in the foreground: it can read,
	// gets Ctrl-C and Ctrl-Z, and a shell can manage jobs. Elsewhere it leads its own
	// group, so that a signal reaches its children too.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: !onTerminal(c.Stdin, c.Stdout, c.Stderr)}
	endWithParent(cmd.SysProcAttr)
	return cmd, nil
}

func orEmpty(b []byte) []byte {
	if b == nil {
		return []byte("# none: bastide had no configuration to give\n")
	}
	return b
}

func onTerminal(streams ...any) bool {
	for _, s := range streams {
		if f, ok := s.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
			return true
		}
	}
	return false
}

// supervise starts the child, passes signals on and waits.
func supervise(ctx context.Context, cmd *exec.Cmd, l *runDir, signals <-chan os.Signal) (int, error) {
	started, ended := make(chan error, 1), make(chan error, 1)
	go func() {
		// The kernel ends the child when the thread that started it ends, so that thread
		// has to stay.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			ended <- cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		return 0, outcome.Refuse(cmd.Args[0]+" cannot be run", err.Error(), "correct the command").Because(err)
	}
	group := cmd.SysProcAttr.Setpgid
	send := func(s os.Signal) { signalChild(cmd, group, s) }
	if err := l.adopt(cmd.Process.Pid, group); err != nil {
		send(syscall.SIGTERM)
		<-ended
		return 0, fmt.Errorf("noting the child process: %w", err)
	}
	cancelled := ctx.Done()
	var kill <-chan time.Time
	for {
		select {
		case s := <-signals:
			// On a terminal the child already got these.
			if group || (s != syscall.SIGINT && s != syscall.SIGQUIT) {
				send(s)
			}
		case <-cancelled:
			cancelled = nil
			send(syscall.SIGTERM)
			timer := time.NewTimer(grace)
			defer timer.Stop()
			kill = timer.C
		case <-kill:
			send(syscall.SIGKILL)
		case err := <-ended:
			return exitCode(cmd, err)
		}
	}
}

func signalChild(cmd *exec.Cmd, group bool, s os.Signal) {
	if group {
		_ = syscall.Kill(-cmd.Process.Pid, s.(syscall.Signal))
		return
	}
	_ = cmd.Process.Signal(s)
}

func exitCode(cmd *exec.Cmd, err error) (int, error) {
	var exited *exec.ExitError
	if err != nil && !errors.As(err, &exited) && !errors.Is(err, exec.ErrWaitDelay) {
		return 0, outcome.Fail(cmd.Args[0]+" could not be waited for", err.Error(), "").Because(err)
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal()), nil
	}
	return cmd.ProcessState.ExitCode(), nil
}
