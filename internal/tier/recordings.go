package tier

import (
	"os"
	"path/filepath"
	"testing"
)

// Recordings is the folder in BASTIDE_TEST_RECORDINGS. Without that variable the test is skipped.
func Recordings(t testing.TB) string {
	t.Helper()
	dir := os.Getenv("BASTIDE_TEST_RECORDINGS")
	if dir == "" {
		t.Skip("it needs recordings of Scaleway's API: name their folder in BASTIDE_TEST_RECORDINGS")
	}
	if _, err := os.Stat(filepath.Join(dir, "recordings")); err != nil {
		t.Fatalf("BASTIDE_TEST_RECORDINGS must be the absolute path of a folder that has recordings/ and tools/: %v", err)
	}
	return dir
}
