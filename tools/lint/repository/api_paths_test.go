package repository

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOnlyKubeSpellsPathsOfTheKubernetesAPI(t *testing.T) {
	t.Chdir(root)
	apiPath := regexp.MustCompile("[\"`]/(api/v1|apis)[/\"`]")
	err := filepath.WalkDir("internal", func(file string, d fs.DirEntry, err error) error {
		if file == filepath.Join("internal", "sim") {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		lines := strings.Split(read(t, file), "\n")
		if i := slices.IndexFunc(lines, apiPath.MatchString); i >= 0 && filepath.Dir(file) != filepath.Join("internal", "kube") {
			t.Errorf("%s:%d spells a path of the API; use a kube.Resource", file, i+1)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
