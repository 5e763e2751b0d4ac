package compat

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// A later build must read a recorded level as it is, and must not take it for damage or for that of a newer build.
func TestStoredSafeguardLevelIsRead(t *testing.T) {
	s := seventh.open(t)

	found, err := s.Memory.Safeguards(t.Context())
	check(t, err)
	if found.Level != 1 {
		t.Errorf("the level is %d, want 1", found.Level)
	}
	if err := s.Memory.CheckPruning(t.Context()); !errors.Is(err, team.ErrNotShown) {
		t.Errorf("pruning gives the error %v, want it to wait for an up", err)
	}

	// A missing record also means level 1, so the result above does not show that the record was found.
	kept, err := s.Store()
	check(t, err)
	text, err := kept.AlertRecord(t.Context(), team.SafeguardsRecord)
	check(t, err)
	if text == nil {
		t.Errorf("today's code looks for %s in another place", team.SafeguardsRecord)
	}
}

func TestStoredTermsOfCredentialsAreRead(t *testing.T) {
	_, file := seventh.team(t)
	headers, err := file.People().List()
	check(t, err)
	terms, err := seventh.open(t).Memory.Expiries()
	check(t, err)

	got := offers{}
	got.leaves("header", reflect.ValueOf(headers))
	got.leaves("bucket", reflect.ValueOf(terms))
	got.includes(t, seventh, "terms")
}

// The file names a key in a home directory. Here it means another key than on the machine that has applied it.
func TestStoredHomeKeyIsKeptForItsOwner(t *testing.T) {
	s := seventh.open(t)
	graph, err := blueprint.Build(s.Estate, nil, nil)
	check(t, err)

	colleague := strings.TrimSpace(string(read(t, seventh.stored+"home-key.pub")))
	stranger := s.Estate.People[0].PublicKey // it did not come from a home directory
	var live plan.Live
	for _, key := range []string{colleague, stranger} {
		live.Strays = append(live.Strays, plan.Stray{Spec: blueprint.SSHKey{PublicKey: key}})
	}

	removed := s.Memory.RemovedSSHKeys(s.Vault(), graph, live)
	if want := []string{vault.SSHRecord(stranger).Name}; !slices.Equal(removed, want) {
		t.Errorf("up would delete the keys %q, want %q", removed, want)
	}
}
