package tier

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// DependOn makes go test repeat a package's tests when one of these files or folders changes. Its cache notices only
// what the test's own process looks at, so name what other processes read.
func DependOn(t testing.TB, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := filepath.Walk(path, func(_ string, _ fs.FileInfo, err error) error { return err }); err != nil {
			t.Fatal(err)
		}
	}
}

// Binary is the binary that make has built, or empty without make. BASTIDE_BUILT is a line of sha256sum, so go test
// repeats a test that calls this whenever the binary changes.
func Binary() string {
	_, file, _ := strings.Cut(os.Getenv("BASTIDE_BUILT"), "  ")
	return cmp.Or(os.Getenv("BASTIDE"), file)
}
