package status

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	s3 "bastide/internal/scaleway/objects"
	"bastide/internal/session/guard"
	"bastide/internal/store"
	"bastide/internal/vault"
)

func TestALostPolicyIsAProblem(t *testing.T) {
	w := newWorld(t)
	w.takeSafeguards(guard.Changes{Lapses: []guard.Lapse{{Subject: guard.OfPolicy, What: "it is gone"}}}, nil)
	w.wantCauses("safeguard-missing")
}

func TestAPolicyThatAReaderCannotSeeIsNotSolved(t *testing.T) {
	w := newWorld(t)
	w.Survey.Reader = &vault.Credentials{}
	w.takeSafeguards(guard.Changes{Notes: []string{"it may not be read"}}, nil)

	got := w.wantCauses()
	if !slices.Contains(got.NotCompared, guard.OfPolicy) || !got.Gaps.Hide(problem.SafeguardMissing, guard.OfPolicy) {
		t.Errorf("the policy should be noted, and its alert kept:\n%s", printed(got, false))
	}
}

func TestAPolicyThatUpWouldRefuseIsNoFailedReading(t *testing.T) {
	w := newWorld(t)
	w.takeSafeguards(guard.Changes{}, outcome.Refuse("store.exclude names shop", "it was deleted", "remove that name"))
	if got := printed(w.wantCauses(), false); !strings.Contains(got, "remove that name") {
		t.Errorf("the advice is missing:\n%s", got)
	}
}

func TestRulesThatAKeyMayNotReadAreNoProblem(t *testing.T) {
	w := newWorld(t)
	w.takeSafeguards(guard.Changes{RulesUnread: s3.ErrMissingRight}, nil)
	w.replica.unread = true

	got := w.wantCauses()
	for _, subject := range []string{guard.OfRules, subjectReplicaRules} {
		if !strings.Contains(strings.Join(got.Pending, "\n"), subject) || !got.Gaps.Hide(problem.SafeguardMissing, subject) {
			t.Errorf("%s should be noted, and their alert kept:\n%s", subject, printed(got, false))
		}
	}
}

func TestRulesThatCouldNotBeReadAreNotCalledSound(t *testing.T) {
	w := newWorld(t)
	w.takeSafeguards(guard.Changes{RulesUnread: errors.New("it answered 500")}, nil)
	w.wantCauses("reading-failed")
}

func TestARuleThatEndsOffSiteCopiesIsAProblem(t *testing.T) {
	w := newWorld(t)
	w.replica.harms = []store.Harm{{ID: "tidy", Does: "deletes objects after 1 day"}}
	if got := printed(w.wantCauses("safeguard-missing"), false); !strings.Contains(got, "provider") {
		t.Errorf("the advice is missing:\n%s", got)
	}
}
