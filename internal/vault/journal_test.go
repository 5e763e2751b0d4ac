package vault

import (
	"testing"

	"filippo.io/age"

	"bastide/internal/estate"
)

func TestJournalsAreForAdminsAndOperators(t *testing.T) {
	var file File
	keys := map[string]age.Identity{}
	for _, role := range []string{estate.PersonAdmin, estate.PersonOperator, estate.PersonReader} {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			t.Fatal(err)
		}
		keys[role] = key
		file.Team = append(file.Team, estate.Person{Name: role, Role: role, AgeKey: key.Recipient().String()})
	}
	file.Recipients = []string{file.Team[0].AgeKey}
	sealed, err := file.SealJournalForTeam([]byte("steps"))
	if err != nil {
		t.Fatal(err)
	}
	for role, key := range keys {
		if _, err := unseal(sealed, []age.Identity{key}); (err == nil) == (role == estate.PersonReader) {
			t.Errorf("%s: %v", role, err)
		}
	}

	postQuantum, err := age.GenerateHybridIdentity()
	if err != nil {
		t.Fatal(err)
	}
	file.Recipients = []string{postQuantum.Recipient().String()}
	if sealed, err = file.SealJournalForTeam([]byte("steps")); err == nil {
		_, err = unseal(sealed, []age.Identity{postQuantum})
	}
	if err != nil {
		t.Errorf("an operator's key keeps a post-quantum admin from the journal: %v", err)
	}
}
