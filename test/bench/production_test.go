package main

import (
	"os"
	"testing"

	"bastide/internal/estate"
)

func TestChecklistPagesAreMergedIntoTheFile(t *testing.T) {
	t.Chdir("../..")
	env := t.TempDir()
	if err := os.CopyFS(env, os.DirFS(restoreEstate)); err != nil {
		t.Fatal(err)
	}
	if err := writeApplication(env, 1); err != nil {
		t.Fatal(err)
	}
	additions, err := checklistAdditions()
	if err != nil {
		t.Fatal(err)
	}
	const fromInit = "{maintenance: {inCluster: true}, addons: {defaults: true}}"
	const firstAdmin = "secrets: {recipients: [age1cqhdcq2thmlew24mrgqkmcs92l432d5pst9940hfwm9qkwkljfhsvvwwq9]}\nadmin: {sshKeys: []}"
	if err := addToFile(env, append(additions, fromInit, firstAdmin)...); err != nil {
		t.Fatal(err)
	}

	e, err := estate.Load(env)
	if err != nil {
		t.Fatal(err)
	}
	for what, present := range map[string]bool{
		"the secrets of both blocks": len(e.Secrets.Values) == 4,
		"the heartbeat":              e.Maintenance.Alerts.Heartbeat != "",
		"the replica":                e.Store.Replica != nil,
		"the second admin":           len(e.People) == 1,
		"the protection":             e.Protected != nil && *e.Protected,
	} {
		if !present {
			t.Errorf("the file lacks %s", what)
		}
	}
}
