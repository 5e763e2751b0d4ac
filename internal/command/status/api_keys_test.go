package status

import (
	"errors"
	"strings"
	"testing"

	"bastide/internal/outcome/problem"
)

func TestARejectedKeyIsAProblemAndAnUntriedOneNoPass(t *testing.T) {
	w := newWorld(t)
	w.keyTrials = []*keyTrial{{program: "backup"}, {program: "storage", rejected: true}, {program: "secrets", err: errors.New("no answer")}}
	w.noteUntriedKeys()
	got := w.wantCauses("api-key-rejected", "reading-failed")
	if !strings.Contains(got.Problems[0], "storage --new-key") || !w.Gaps.HideAll(problem.APIKeyRejected) {
		t.Errorf("problems %q, unchecked %v", got.Problems, w.Gaps)
	}
}
