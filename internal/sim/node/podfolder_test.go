package node

import (
	"errors"
	"syscall"
	"testing"
)

func TestASubPathThatWasMissingStaysADirectory(t *testing.T) {
	f := podFolder(t.TempDir())
	for _, exists := range []bool{false, true} {
		if err := f.subPath("list", "new", exists); !errors.Is(err, syscall.EISDIR) {
			t.Errorf("exists %v: %v", exists, err)
		}
	}
	if err := f.subPath("list", "old", true); err != nil {
		t.Error(err)
	}
}

func TestAMountPathTakesOnlyItsFirstVolume(t *testing.T) {
	f := podFolder(t.TempDir())
	if err := errors.Join(f.mount("pvc-1", "old"), f.mount("pvc-1", "old"), f.mount("pvc-2", "new")); err != nil {
		t.Error(err)
	}
	if err := f.mount("pvc-1", "new"); !errors.Is(err, errMountTaken) {
		t.Errorf("another volume: %v", err)
	}
}
