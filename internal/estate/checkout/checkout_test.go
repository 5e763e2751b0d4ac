package checkout

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func variables(pairs string) func(string) string {
	return func(name string) string {
		for pair := range strings.FieldsSeq(pairs) {
			if value, is := strings.CutPrefix(pair, name+"="); is {
				return value
			}
		}
		return ""
	}
}

// repository returns a folder in which git tracks estate.yaml.
func repository(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("it needs git")
	}
	dir := t.TempDir()
	cmd := exec.Command("sh", "-ec", "git init -q; touch estate.yaml; git add .; "+
		"git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit -qm first")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

func TestWhichCheckoutIsTemporary(t *testing.T) {
	dir := repository(t)
	plain := t.TempDir()
	tracked := filepath.Join(dir, "estate.yaml")
	for _, c := range []struct {
		variables, file string
		approved, want  bool
	}{
		{"", tracked, false, false},
		{"", tracked, true, true},
		{"CI=true", tracked, false, true},
		{"CI=false", tracked, false, false},
		{"CI=true", filepath.Join(dir, "made-by-the-job.yaml"), false, false},
		{"CI=true", filepath.Join(plain, "estate.yaml"), false, false},
		{"CI=true GITHUB_WORKSPACE=" + plain, filepath.Join(plain, "estate.yaml"), false, true},
		{"CI=true BASTIDE_CHECKOUT=kept", tracked, true, false},
		{"BASTIDE_CHECKOUT=temporary", tracked, false, true},
	} {
		if got, err := IsTemporary(variables(c.variables), c.file, c.approved); got != c.want || err != nil {
			t.Errorf("%+v: got %t, %v", c, got, err)
		}
	}
	if _, err := IsTemporary(variables("BASTIDE_CHECKOUT=keep"), tracked, false); err == nil {
		t.Error("a misspelt value is accepted")
	}
}

func TestAnOriginNamesTheCommitAndTheJob(t *testing.T) {
	dir := repository(t)
	o := OriginOf(variables("GITHUB_ACTOR=ada GITHUB_SERVER_URL=https://example.org GITHUB_REPOSITORY=a/b GITHUB_RUN_ID=7"), dir)
	if len(o.Commit) < 40 || o.Modified || o.Actor != "ada" || o.Run != "https://example.org/a/b/actions/runs/7" {
		t.Errorf("on GitHub: %+v", o)
	}
	if err := os.WriteFile(filepath.Join(dir, "patch.yaml"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if o := OriginOf(variables(""), dir); !o.Modified {
		t.Errorf("with a new file: %+v", o)
	}
	o = OriginOf(variables("CI_COMMIT_SHA=1234 GITLAB_USER_LOGIN=bob CI_JOB_URL=https://example.org/7"), t.TempDir())
	if o != (Origin{Commit: "1234", Actor: "bob", Run: "https://example.org/7"}) {
		t.Errorf("on GitLab without git: %+v", o)
	}
}
