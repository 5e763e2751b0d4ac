package estate

import (
	"path/filepath"
	"strings"
	"testing"
)

const middle = "extends: ../shared/base.yaml\n"

// overMiddle loads a file that extends a second one in another folder.
func overMiddle(t *testing.T, between, own string) (*Estate, error) {
	t.Helper()
	dir := twoLevels(t, strings.Replace(extending, "shared/base", "middle/base", 1)+own, "middle/base.yaml", middle+between)
	return Load(filepath.Join(dir, "prod"))
}

func TestASecretWithoutASourceDoesNotInheritOne(t *testing.T) {
	const base = "secrets: {values: {A: {secretManager: other/a, key: password, example: x}}}\n"
	for own, want := range map[string]SecretValue{
		"{}":                      {Example: "x"},
		"":                        {Example: "x"},
		"{secretManager: prod/a}": {SecretManager: "prod/a", Key: "password", Example: "x"},
	} {
		e, err := overMiddle(t, base, "secrets:\n  values:\n    A: "+own+"\n")
		if err != nil {
			t.Fatal(err)
		}
		if got := e.Secrets.Values["A"]; got != want {
			t.Errorf("%q: %+v", own, got)
		}
	}
}

func TestABaseInAnotherFolderCanDeletePatches(t *testing.T) {
	if e, err := overMiddle(t, "talos: {patches: {all: {$patch: delete}}}\n", ""); err != nil || len(e.Talos.Patches.All) > 0 {
		t.Error(err)
	}
}

func TestASecretIsRefusedWhereNothingFillsItIn(t *testing.T) {
	for text, refused := range map[string]bool{
		`talos: {kernelArgs: ["token=${A}"]}`:                                 true,
		`kubernetes: {apiServer: {extraArgs: {oidc-client-id: "${A}"}}}`:      true,
		`kubernetes: {kubelet: {extraConfig: {providerID: "${A}"}}}`:          true,
		`kubernetes: {kubelet: {extraConfig: {providerID: "${UNDECLARED}"}}}`: false,
		`addons: {charts: [{name: shop, values: {a: "${A}", b: ["${A}"]}}]}`:  false,
	} {
		_, err := overMiddle(t, "secrets: {values: {A: {}}}\n", text)
		if refused != (err != nil) || (refused && !strings.Contains(err.Error(), "refers to the secret A")) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestAliasesAddLittleToAnEstateFile(t *testing.T) {
	text := "x-a: &a [" + strings.Repeat("a,", 100) + "]\npools: [" + strings.Repeat("*a,", 110) + "]\n"
	for _, files := range [][2]string{{text, ""}, {"", text}} {
		if _, err := overMiddle(t, files[0], files[1]); err == nil || !strings.Contains(err.Error(), "its aliases add more than 10000 values") {
			t.Errorf("%.200v", err)
		}
	}
}

func TestAnEnvironmentDoesNotShareTheFolderOfItsBase(t *testing.T) {
	dir := twoLevels(t, extending, "prod/staging.yaml", "apiVersion: bastide/v1\nkind: Estate\nname: staging\nextends: estate.yaml\n")
	if _, err := Load(filepath.Join(dir, "prod", "staging.yaml")); err == nil || !strings.Contains(err.Error(), "secrets.age") {
		t.Error(err)
	}
}
