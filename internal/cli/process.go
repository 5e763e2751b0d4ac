package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Process runs the command of this process, with its arguments, streams and signals. It returns the exit code.
func Process() int {
	// The first signal asks for a clean stop. The second one kills the process.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	return int(Main(ctx, Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}, os.Args[1:]))
}
