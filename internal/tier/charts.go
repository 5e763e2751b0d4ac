package tier

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Chart finds the archive of a real chart in BASTIDE_TEST_CHARTS, in any version. Without one the test is skipped.
func Chart(t testing.TB, name string) (file, version string) {
	t.Helper()
	file = published(t, name+"-[v0-9]*.tgz")
	return file, strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), name+"-"), ".tgz")
}

// GatewayAPI finds the version of the Gateway API's manifest there.
func GatewayAPI(t testing.TB) string {
	t.Helper()
	return filepath.Base(
		filepath.Dir(published(t, "github.com/kubernetes-sigs/gateway-api/releases/download/*/standard-install.yaml")))
}

func published(t testing.TB, pattern string) string {
	t.Helper()
	dir := os.Getenv("BASTIDE_TEST_CHARTS")
	if dir == "" {
		t.Skip("it needs real charts: name their folder in BASTIDE_TEST_CHARTS")
	}
	if _, err := os.Stat(dir); err != nil {
		t.Fatalf("BASTIDE_TEST_CHARTS must be the absolute path of a folder: %v", err)
	}
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Skipf("the folder in BASTIDE_TEST_CHARTS has no %s", pattern)
	}
	return files[len(files)-1]
}
