package gitignore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAddKeepsTheUsersLines(t *testing.T) {
	all := heading + "\n" + strings.Join(usual, "\n") + "\n"
	crlf := strings.ReplaceAll(all, "\n", "\r\n")
	for name, c := range map[string]struct{ have, added string }{
		"empty":                {"", all},
		"no final newline":     {"notes", "\n" + all},
		"CRLF":                 {"a\r\nb", "\r\n" + crlf},
		"complete":             {crlf + "notes", ""},
		"one rule is missing":  {strings.Replace(all, "/ssh.key\n", "", 1), "/ssh.key\n"},
		"earlier negation":     {"!age.key\n", all},
		"wide negation":        {all + "!**/*.key\n", "/age.key\n/ssh.key\n"},
		"negation of one file": {all + "!/age.key\n", ""},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, FileName)
		if err := os.WriteFile(file, []byte(c.have), 0o600); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			_, err := Add(dir, "/kubeconfig")
			if text, _ := os.ReadFile(file); err != nil || string(text) != c.have+c.added {
				t.Errorf("%s: the file has %q, error %v", name, text, err)
			}
		}
	}
}

func TestRuleFor(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		dir + "/admin.conf": "/admin.conf", link + "/new/a[1]* ": `/new/a\[1]\*[ ]`, dir + "-2/kubeconfig": "", dir: "",
	} {
		if rule, inside := RuleFor(dir, file); rule != want || inside != (want != "") {
			t.Errorf("%s has the rule %q, want %q", file, rule, want)
		}
	}
}
