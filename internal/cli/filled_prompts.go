package cli

import (
	"context"

	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
)

// filledPrompts puts the environment into the commands that a prompt contains. The printer does that for all other
// text, but a prompt goes straight to the terminal.
type filledPrompts struct {
	operation.User
	env string
}

func (u filledPrompts) Confirm(ctx context.Context, question string) error {
	return u.User.Confirm(ctx, advice.Fill(question, shell.Path(u.env)))
}

func (u filledPrompts) ConfirmLoss(ctx context.Context, loss, name string) error {
	return u.User.ConfirmLoss(ctx, advice.Fill(loss, shell.Path(u.env)), name)
}
