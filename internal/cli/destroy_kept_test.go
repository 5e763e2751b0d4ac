package cli

import (
	"strings"
	"testing"

	"bastide/internal/command/destroy"
	"bastide/internal/plan/blueprint"
)

func TestAKeptCopyIsShownWithItsID(t *testing.T) {
	const id = "66c4204e-511c-4700-af62-4abdc508230a"
	const name, command = "staging-postgres (" + id + ")", "scw rdb instance delete " + id + " region=fr-par"
	former := destroy.Item{Kind: blueprint.KindPostgres, Name: "staging-postgres", CloudID: id, Copy: true}
	d := destroy.Teardown{Kept: []destroy.Kept{{Item: former, With: command}}}
	list := keptList{d, d.Kept}

	if got := list.table().Rows[0][1]; got != name {
		t.Errorf("the table calls it %q", got)
	}
	if got := deletedSentence(d, "", false); !strings.Contains(got, name) {
		t.Errorf("the verdict is %q", got)
	}
	if got := strings.Join(list.notes(), "\n"); !strings.Contains(got, command) {
		t.Errorf("the notes are %q", got)
	}
	if got := list.document().Rows[0]; got[1] != former.Name || got[2] != id || got[4] != command {
		t.Errorf("programs get %q", got)
	}
}
