package rehearsal

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func estateWithData(t *testing.T) *estate.Estate {
	t.Helper()
	e, err := estate.Load("../../test/e2e/testdata/estates/data")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestLoseDataNamesTheLinesThatAFileLacks(t *testing.T) {
	e := estateWithData(t)
	if _, err := DisasterNamed(LoseData, e); err != nil {
		t.Error(err)
	}
	e.Backup.Volumes, e.Backup.Postgres = false, false
	if _, err := DisasterNamed(LoseData, e); !strings.Contains(fmt.Sprint(err), "write backup.volumes: true and backup.postgres: true") {
		t.Error(err)
	}
}

func TestStoresWithoutRecordsAreNamed(t *testing.T) {
	for says, change := range map[string]func(*estate.Estate){
		"write backup.volumes: true":  func(e *estate.Estate) { e.Backup.Volumes = false },
		"write backup.postgres: true": func(e *estate.Estate) { e.Backup.Postgres = false },
		"no managed database":         func(e *estate.Estate) { e.Services.Postgres = nil },
		"no worker is an Instance":    func(e *estate.Estate) { e.Pools[0].Metal = &estate.Metal{} },
		"may create a table":          func(e *estate.Estate) { e.Services.Postgres.Users[0].Privileges = map[string]string{"app": "readonly"} },
	} {
		e := estateWithData(t)
		change(e)
		if r := NewRecords(e); !strings.Contains(fmt.Sprint(r.Skipped), says) || len(r.Stores()) == 4 {
			t.Errorf("records go to %v, and not to %v; want %q", r.Stores(), r.Skipped, says)
		}
	}
	if why, _ := whyNoTable(estateWithData(t), false); !strings.Contains(why, "not installed") {
		t.Errorf("without PostgreSQL: %q", why)
	}
}

type fixedRecords struct {
	configMapRecords
	text string
}

func (f fixedRecords) read(context.Context, openDoor) ([]string, error) {
	return strings.Fields(f.text), nil
}

func TestOnlyTheSavedRecordsPass(t *testing.T) {
	p := &Play{Stage: &Stage{}, Program: filepath.Join(t.TempDir(), "door")}
	if err := os.WriteFile(p.Program, []byte("#!/bin/sh\necho; echo\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for text, passes := range map[string]bool{"1 2 3": true, "": false, "1 3": false, "1 2 3 4": false, "second 1 2 3": false} {
		r := Records{stores: []recordStore{fixedRecords{text: "1 2 3"}, fixedRecords{text: text}}}
		if err := r.Check(t.Context(), p, 3); (err == nil) != passes {
			t.Errorf("%q: %v", text, err)
		}
	}
}
