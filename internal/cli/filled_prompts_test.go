package cli

import (
	"context"
	"errors"
	"slices"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
)

type promptLog struct {
	operation.User
	asked []string
}

func (l *promptLog) Confirm(_ context.Context, question string) error {
	l.asked = append(l.asked, question)
	return nil
}

func (l *promptLog) ConfirmLoss(ctx context.Context, loss, _ string) error {
	return l.Confirm(ctx, loss)
}

func TestAPromptNamesTheEnvironmentInItsCommands(t *testing.T) {
	var log promptLog
	user := filledPrompts{&log, "my env"}
	prompt := advice.Sayf("then run `%s`", advice.Up()).Text
	if err := errors.Join(user.Confirm(t.Context(), prompt), user.ConfirmLoss(t.Context(), prompt, "a")); err != nil {
		t.Fatal(err)
	}

	if want := "then run `bastide up 'my env'`"; !slices.Equal(log.asked, []string{want, want}) {
		t.Errorf("the prompts are %q", log.asked)
	}
}
