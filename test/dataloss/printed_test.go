package dataloss

import (
	"fmt"
	"strings"
	"testing"

	"bastide/test/dataloss/ledger"
)

func TestCommandsAreFoundInEveryPartOfAnOutput(t *testing.T) {
	const undo = "bastide restore /env --point U"
	stdout := fmt.Sprintf(`{"notes": [%q]} {"point": {"undo": %q}}`, "run `bastide status /env` or `bastide up staging`", undo)
	printed, err := readCommands(stringsIn([]byte(stdout)) + "\nbastide: then: bastide backup create /env\nbastide keeps it")
	if err != nil || len(printed) != 4 {
		t.Fatalf("found %q: %v", printed, err)
	}

	offers := output{printed: printed, result: result{Undo: undo}}.offers()
	if fmt.Sprint(offers) != "[bastide up staging bastide backup create /env]" {
		t.Errorf("the offers are %q", offers)
	}
}

func TestUnknownCommandsBreakARule(t *testing.T) {
	for _, command := range []string{"bastide revive /env", "bastide restore /env --newest",
		"bastide kubectl /env drain a", "scw lb ip delete 1"} {
		if _, err := readCommands("run `" + command + "`"); err == nil || !strings.Contains(err.Error(), string(ledger.OutputRule)) {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestRewordedRowsBreakARule(t *testing.T) {
	for _, row := range [][2]string{{"database app", "unchanged"}, {"database app", "as of noon"}, {"the database app", rowStays}} {
		if err := readRow(map[ledger.Store]ledger.Row{}, row[0], row[1]); err == nil {
			t.Errorf("%q is accepted", row)
		}
	}
}
