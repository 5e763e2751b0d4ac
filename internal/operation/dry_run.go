package operation

import (
	"context"

	"bastide/internal/outcome"
)

// ErrDryRun ends a dry run at the confirmation prompt. It is a refusal, so that commands clean up as they do after a
// "no".
var ErrDryRun error = outcome.Refuse("nothing was changed", "this is a dry run", "")

type dryRunKey struct{}

// WithDryRun makes Run show and check its first proposal, and then return ErrDryRun.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

// IsDryRun reports whether a context comes from WithDryRun.
func IsDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) != nil }
