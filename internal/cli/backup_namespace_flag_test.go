package cli_test

import (
	"testing"

	"bastide/internal/outcome"
)

func TestBackupListGivesNoEmptyListThatItCannotProve(t *testing.T) {
	s := newStage(t)
	s.want(outcome.Refused, "is not the name of a namespace", "backup", "list", s.Env, "--namespace", "")
	s.want(outcome.Refused, "cannot be reached", "backup", "list", s.Env, "--namespace", "acme")
}
