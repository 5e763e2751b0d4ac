package session

import (
	"errors"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
)

func TestARestoreCanDoWithoutSecretManager(t *testing.T) {
	e := &estate.Estate{Name: "staging", Backup: &estate.Backup{}}
	if !slices.Contains(Request{Purpose: ForRebuild}.scope(e).Optional, scaleway.SecretManager) {
		t.Error("a rebuild needs the API key for backups")
	}

	e.Addons.Storage.Enabled = new(true)
	for purpose, optional := range map[Purpose]bool{ForRestore: true, ForRebuild: false} {
		if slices.Contains(Request{Purpose: purpose}.scope(e).Optional, scaleway.SecretManager) != optional {
			t.Errorf("purpose %d: want optional to be %t", purpose, optional)
		}
	}

	down := errors.New("it is down")
	s := New(e, Config{})
	v := &Survey{Estate: e, Request: Request{Purpose: ForRestore},
		Inventory: &scaleway.Inventory{LeftOut: scaleway.UnreadProducts{scaleway.SecretManager: down}}}

	if _, err := s.facts(t.Context(), v, plan.Live{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Key(t.Context(), estate.BackupName, "staging-backup"); !errors.Is(err, down) {
		t.Errorf("the next reading of the key returns %v", err)
	}
}

func TestDownloadsOfChartsAreNoticesUnlessRedirected(t *testing.T) {
	var receivers []string
	notice := func(string) { receivers = append(receivers, "Notice") }
	charts := func(string) { receivers = append(receivers, "Charts") }

	for want, config := range map[string]Config{"Notice": {Notice: notice}, "Charts": {Notice: notice, Charts: charts}} {
		receivers = nil
		if announce := New(nil, config).Charts().Notice; announce != nil {
			announce("downloading a chart")
		}
		if !slices.Equal(receivers, []string{want}) {
			t.Errorf("a download is announced to %q, want only %s", receivers, want)
		}
	}
}
