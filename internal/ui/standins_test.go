package ui

import (
	"slices"
	"testing"
)

func TestTheSameAdviceForStandInsIsGivenOnce(t *testing.T) {
	checks := NotRehearsed{What: "checks", Why: "no containers", Do: "verify"}
	have := joinStandIns([]NotRehearsed{{"a", "chart a", "offline", "download"}, {"b", "the agent", "missing", "build"},
		{"c", "chart c", "offline", "download"}, {"d", "chart d", "refused", "download"}, checks})

	want := []NotRehearsed{{"a", "the charts and manifests of the add-ons a, c, d", "offline\n       refused", "download"},
		{"b", "the agent of the add-on b", "missing", "build"}, checks}
	if !slices.Equal(have, want) {
		t.Errorf("have %q, want %q", have, want)
	}
}
