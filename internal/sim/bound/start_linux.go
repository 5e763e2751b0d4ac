// Package bound starts processes that end with this one, so that a killed simulator leaves
// no servers behind.
package bound

import (
	"os/exec"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Start starts a process that the kernel kills when this one dies. The kernel ties that to
// the thread that forked, so that thread waits for the process.
func Start(cmd *exec.Cmd) error { return start(cmd, func() {}) }

// timerSlack is how late the kernel may fire the timers of a server. After each event, Go's runtime sleeps for 20 µs
// fifty times in a row, and those wake-ups cost an idle server more than the event.
const timerSlack = time.Millisecond

// StartServer is Start for a program that mostly waits. Its timers may fire up to timerSlack late.
func StartServer(cmd *exec.Cmd) error {
	return start(cmd, func() {
		// The child inherits the slack of this thread. If the kernel refuses it, the child only wakes more often.
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(timerSlack.Nanoseconds()), 0, 0, 0)
	})
}

// start forks on a thread of its own, after prepareThread has run there.
func start(cmd *exec.Cmd, prepareThread func()) error {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread must not serve other goroutines and end with one
		prepareThread()
		err := cmd.Start()
		started <- err
		if err != nil {
			return
		}
		var info [128]byte
		waitWithoutReaping(cmd.Process.Pid, &info)
	}()
	return <-started
}

// waitWithoutReaping blocks the calling thread until the process has ended and
// leaves its status for os/exec to collect.
func waitWithoutReaping(pid int, info *[128]byte) {
	const (
		pPID    = 1
		wExited = 0x4
		wNoWait = 0x1000000
	)
	for {
		_, _, errno := syscall.Syscall6(syscall.SYS_WAITID, pPID, uintptr(pid), uintptr(unsafe.Pointer(info)), wExited|wNoWait, 0, 0)
		if errno != syscall.EINTR {
			return
		}
	}
}
