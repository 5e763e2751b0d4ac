package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// outliveTerminal makes a closed terminal stop a command as Ctrl-C does, so that it can still clean up. A closed
// pipe does not end it either.
func outliveTerminal(ctx context.Context) (context.Context, context.CancelFunc) {
	signal.Ignore(syscall.SIGPIPE)
	if signal.Ignored(syscall.SIGHUP) { // nohup
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

// Process runs the command of this process, with its arguments, streams and signals. It returns the exit code.
func Process() int {
	// The first signal asks for a clean stop. The second one kills the process.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return int(Main(ctx, Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}, os.Args[1:]))
}
