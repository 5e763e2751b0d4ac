package estate

import (
	"strings"
	"testing"
)

func TestBackupsThatSaveLessThanTheySeemTo(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		backup   string
		database bool
		want     string
	}{
		{"{}", false, ""},
		{"{volumes: false, points: {every: 6h, keep: 8}}", false, "backup.points"},
		{"{volumes: false, points: {}}", false, "backup.points"},
		{"{volumes: false, points: null}", false, "backup.points"},
		{"{volumes: true, copies: null}", false, "backup.copies=empty"},
		{"{volumes: false, postgres: true}", false, "backup.postgres=unused"},
		{"{postgres: true, volumes: true}", false, ""},
		{"{postgres: true, points: {every: 6h}}", true, ""},
		{"{volumes: true}", true, ""},
		{"{volumes: true, copies: {every: 1h}}", false, "backup.copies.every"},
		{"{volumes: true, copies: {}}", false, ""},
	} {
		file := shortest + "backup: " + c.backup + "\nstore: {replica: " + offSite + "}\n"
		if c.database {
			file += withDatabase("10GB")
		}
		e, err := Parse("x", []byte(file))
		if err != nil {
			t.Fatalf("%s: %v", c.backup, err)
		}
		var have []string
		for _, w := range e.Warnings() {
			if strings.HasPrefix(w.Path, "backup") {
				have = append(have, w.entries()...)
			}
		}
		if strings.Join(have, " ") != c.want {
			t.Errorf("%s warns of %q, want %q", c.backup, have, c.want)
		}
	}
}

func TestReleasedNamesAcknowledgeTheFactsAboutDumps(t *testing.T) {
	t.Parallel()
	e := &Estate{Services: Services{Postgres: &Postgres{Encrypted: true}}, Store: Store{Replica: &Replica{}},
		Backup: &Backup{Postgres: true, Copies: &Copies{}}}
	if facts := e.BackupFacts(); len(facts) != 2 {
		t.Errorf("the facts are %v", facts)
	}

	e.Acknowledged = []string{"services.postgres.encrypted=dumps", "backup.copies=dumps"}
	if facts := e.BackupFacts(); len(facts) > 0 {
		t.Errorf("the facts are %v", facts)
	}
}
