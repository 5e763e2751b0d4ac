package atomicfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWriteLeavesOnlyTheNewFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "config")
	for _, text := range []string{"a longer text", "short"} {
		if err := Write(path, []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
	}

	if text, err := os.ReadFile(path); err != nil || string(text) != "short" {
		t.Errorf("the file has %q: %v", text, err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("want the mode 0640, have %v: %v", info, err)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("the folder has %v: %v", entries, err)
	}
}
