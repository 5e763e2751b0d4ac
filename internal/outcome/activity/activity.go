// Package activity lets any layer say what it is waiting for, without knowing who shows that. The display travels in
// the context:
//
//	defer activity.Begin(ctx, "reading the nodes")()
//
// The words appear only if the command prints nothing else for a while. Without a display, the calls do nothing.
package activity

import "context"

// Display shows that a command is alive. It is safe for concurrent use.
type Display interface {
	Begin(what string) (end func())
	Pause() (resume func())
}

type displayKey struct{}

// With returns a context whose activities go to the display.
func With(ctx context.Context, d Display) context.Context {
	return context.WithValue(ctx, displayKey{}, d)
}

// Begin names what the command does until end is called, such as "waiting for the server to stop".
func Begin(ctx context.Context, what string) (end func()) {
	if d, ok := ctx.Value(displayKey{}).(Display); ok {
		return d.Begin(what)
	}
	return func() {}
}

// Pause keeps the display off the terminal until resume is called, because another program or the user writes there.
func Pause(ctx context.Context) (resume func()) {
	if d, ok := ctx.Value(displayKey{}).(Display); ok {
		return d.Pause()
	}
	return func() {}
}
