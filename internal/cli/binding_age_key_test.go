package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/vault"
)

func TestARehearsalNeverReplacesAnAgeKeySilently(t *testing.T) {
	keys, public := map[string]string{}, map[string]string{}
	for _, name := range []string{"admin", "ada", "bob", "stranger"} {
		id, err := age.GenerateX25519Identity()
		check(t, err)
		keys[name] = filepath.Join(t.TempDir(), name)
		public[name] = id.Recipient().String()
		check(t, os.WriteFile(keys[name], []byte(id.String()+"\n"), 0o600))
	}
	add := func(env, lines string) {
		file := filepath.Join(env, estate.FileName)
		text, err := os.ReadFile(file)
		check(t, err)
		check(t, os.WriteFile(file, append(text, lines...), 0o600))
	}
	person := func(name, role string) string {
		return "  - {name: " + name + ", role: " + role + ", ageKey: " + public[name] + "}\n"
	}

	original := t.TempDir()
	check(t, os.CopyFS(original, os.DirFS("../../test/e2e/testdata/small")))
	add(original, "people:\n"+strings.Replace(person("admin", "admin"), "admin", "eve", 1)+person("ada", "reader"))
	s := stageOf(t, original)
	add(s.Env, person("bob", "reader"))
	genuine := newAccount(t)
	b, err := rehearsal.BindingOf(s.Env)
	check(t, err)

	bobsText := string(s.file(keys["bob"]))
	for given, want := range map[string]string{keys["admin"]: filepath.Join(b.Dir, "age-identity.txt"),
		keys["ada"]: filepath.Join(b.Dir, "people", "ada.key"), keys["bob"]: keys["bob"], bobsText: bobsText} {
		genuine.enter()
		t.Setenv(vault.IdentityVariable, given)
		_, text := execute(t.Context(), t, "validate", s.Env)
		if got := os.Getenv(vault.IdentityVariable); got != want || strings.Contains(text, "does not recognise") {
			t.Errorf("%s became %s, want %s:\n%s", given, got, want, text)
		}
	}

	genuine.shell = append(genuine.shell, vault.IdentityVariable+"="+keys["stranger"])
	for command, want := range map[string]outcome.Code{"unlock": outcome.Done, "kubeconfig": outcome.Refused,
		"talosconfig": outcome.Refused} {
		code, text := genuine.run(t.Context(), command, s.Env)
		if code != want || !strings.Contains(text, "does not recognise the age key") {
			t.Errorf("%s with a stranger's key: exit code %d:\n%s", command, code, text)
		}
	}
}
