package cli

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestTheCurrentFolderIsTheDefaultEnvironment(t *testing.T) {
	t.Chdir(t.TempDir())
	if got := withCurrentFolder([]string{"plan"}); len(got) != 1 {
		t.Errorf("outside an environment: %q", got)
	}
	if err := os.WriteFile(estate.FileName, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	for line, want := range map[string]string{
		"-o json plan": "plan . -o json", "up --yes": "up . --yes", "node reboot web-1": "node reboot . web-1",
		"door -- kubectl get pods": "door . -- kubectl get pods",

		"up ../typo": "", "node reboot .": "", "node replace ../typo web-1": "", "door ../typo -- sh": "", "status a b": "",
		"destroy --yes": "", "restore --point latest": "", "init": "", "version": "",
	} {
		if got := strings.Join(withCurrentFolder(strings.Fields(line)), " "); got != cmp.Or(want, line) {
			t.Errorf("%s became %s", line, got)
		}
	}
}

func TestEveryCommandThatAsksHasADryRun(t *testing.T) {
	for _, c := range leaves(Commands()) {
		if c.Flag("yes") != nil && c.Flag("dry-run") == nil && c.Name() != "init" { // init asks for values, not for consent
			t.Error(c.CommandPath())
		}
	}
}
