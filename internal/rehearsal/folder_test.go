package rehearsal

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/outcome"
)

func TestAFolderIsReplacedOnlyAfterItsRehearsalHasEnded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "twin")
	first, err := OpenFolder(dir)
	left := filepath.Join(dir, "region", "etcd")
	if err := errors.Join(err, writeFile(left, nil)); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenFolder(dir); outcome.CodeOf(err) != outcome.Refused {
		t.Fatalf("while the first runs: %v", err)
	}
	_ = first.Close()
	second, err := OpenFolder(dir)
	if _, there := os.Stat(left); err != nil || there == nil {
		t.Fatalf("the old data is still there: %v", err)
	}
	_ = second.Close()
}
