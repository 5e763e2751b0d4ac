package shell_test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome/shell"
	"bastide/internal/tier"
)

// words are texts that a shell would act on, and random mixtures of them.
func words(t *testing.T) []string {
	parts := []string{"", " ", "\t", "\n", "'", `"`, `\`, "$HOME", "$(touch marker)", "`touch marker`", ";", "&", "|", ">marker", "<", "(", ")",
		"*", "?", "[a-z]", "{a,b}", "~", "#", "!", "=", "a=b", "-n", "%s", "é", "\xff", "plain"}
	all := slices.Clone(parts)
	random := tier.Rand(t)
	for range 500 {
		word := ""
		for range 1 + random.IntN(5) {
			word += parts[random.IntN(len(parts))]
		}
		all = append(all, word)
	}
	return all
}

// printed runs a script in a folder with one file, and returns what it prints between zero bytes.
func printed(t *testing.T, script string) []string {
	t.Helper()
	cmd := exec.Command("sh")
	cmd.Dir = t.TempDir()
	cmd.Stdin = strings.NewReader(script)
	if err := os.WriteFile(cmd.Dir+"/a", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	if files, _ := os.ReadDir(cmd.Dir); len(files) != 1 {
		t.Errorf("the script created a file: %v", files)
	}
	return strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
}

func TestAShellPassesEachWordUnchanged(t *testing.T) {
	want := words(t)
	if got := printed(t, `printf '%s\0' `+shell.Command(want...)); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestAShellExportsEachValueUnchanged(t *testing.T) {
	want := words(t)
	script := ""
	for _, value := range want {
		script += shell.Exports([]string{"VALUE=" + value}) + `printf '%s\0' "$VALUE"` + "\n"
	}
	script += shell.Exports([]string{"VALUE"}) + `printf '%s\0' "${VALUE-unset}"`
	if got := printed(t, script); !slices.Equal(got, append(want, "unset")) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestUsualWordsStayBareAndNoPathIsAFlag(t *testing.T) {
	for name, want := range map[string]string{"envs/staging": "envs/staging", "-prod": "./-prod", "-a b": "'./-a b'", "~/x": "'~/x'", "=x": "'=x'"} {
		if got := shell.Path(name); got != want {
			t.Errorf("Path(%q) = %s, want %s", name, got, want)
		}
	}
}
