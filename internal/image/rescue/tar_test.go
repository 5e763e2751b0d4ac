//go:build cluster || soak

package rescue

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// GNU tar says where a file with holes has content. Parts that are close are copied as one.
func TestPartsOfAFile(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	for _, at := range []int64{0, 1 << 20, 64 << 20} {
		if _, err := f.WriteAt(make([]byte, 4096), at); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Truncate(100 << 20); err != nil {
		t.Fatal(err)
	}
	archive, err := exec.Command("tar", "--format=posix", "--sparse-version=1.0", "-cSf", "-", f.Name()).Output()
	if err != nil {
		t.Fatal(err)
	}
	want := []part{{0, 1<<20 + 4096}, {64 << 20, 4096}}
	if parts, err := partsOf(archive); err != nil || !slices.Equal(parts, want) {
		t.Errorf("%v, %v, want %v", parts, err, want)
	}
}
