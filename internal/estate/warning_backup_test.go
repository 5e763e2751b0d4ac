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
		{"{points: {every: 6h, keep: 8}}", false, "backup.points"},
		{"{points: {}}", false, "backup.points"},
		{"{points: null}", false, "backup.points"},
		{"{volumes: true, copies: null}", false, "backup.copies=empty"},
		{"{postgres: true}", false, "backup.postgres=unused"},
		{"{postgres: true, volumes: true}", false, ""},
		{"{postgres: true, points: {every: 6h}}", true, ""},
		{"{volumes: true}", true, "backup.postgres=off"},
		{"{volumes: true, copies: {every: 1h}}", false, "backup.copies.every"},
		{"{volumes: true, copies: {}}", false, ""},
	} {
		e, err := Parse("x", mutate(t, fullText(t), "backup", c.backup))
		if err != nil {
			t.Fatalf("%s: %v", c.backup, err)
		}
		if !c.database {
			e.Services.Postgres = nil
		}
		e.Acknowledged = []string{"backup.copies=volumes", "backup.volumes=off"}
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

func TestFollowingTheWarningOfMissingBackupsEndsIt(t *testing.T) {
	t.Parallel()
	on := true
	e := &Estate{Services: Services{Postgres: &Postgres{Encrypted: true}}}
	e.Addons.Storage.Enabled = &on

	for _, step := range []struct {
		backup *Backup
		hint   string
	}{
		{nil, "write `backup: {volumes: true, postgres: true}`, and `inCluster: true`"},
		{&Backup{Postgres: true}, "write `volumes: true` under backup"},
		{&Backup{Postgres: true, Volumes: true}, ""},
	} {
		e.Backup = step.backup

		var hints strings.Builder
		for _, w := range e.Warnings() {
			if strings.Contains(w.Error(), "backup") {
				hints.WriteString(w.Hint)
			}
		}
		if !strings.HasPrefix(hints.String(), step.hint) || (step.hint == "" && hints.Len() > 0) {
			t.Errorf("%+v gets the hints %q", step.backup, hints.String())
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
