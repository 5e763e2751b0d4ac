package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestScratchInAFolder(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(ScratchVariable, dir)
	f, err := Scratch()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if _, err := Writer(f).Write(database(t, "key", "meta")); err != nil {
		t.Fatal(err)
	}
	if _, err := Inspect(f); err != nil {
		t.Error(err)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) > 0 || filepath.Dir(f.Name()) != dir {
		t.Errorf("it is %s, and the folder has %v: %v", f.Name(), names, err)
	}
	t.Setenv(ScratchVariable, filepath.Join(dir, "missing"))
	if _, err := Scratch(); err == nil || !strings.Contains(err.Error(), ScratchVariable) {
		t.Errorf("without the folder: %v", err)
	}
}

// nodeDisk has 20 GB.
type nodeDisk struct{ free, dirty, mostDirty int }

func (d *nodeDisk) Write(p []byte) (int, error) {
	d.free -= len(p)
	d.dirty += len(p)
	d.mostDirty = max(d.mostDirty, d.dirty)
	return len(p), nil
}

func (d *nodeDisk) Sync() error                           { d.dirty = 0; return nil }
func (d *nodeDisk) space() (free, size uint64, err error) { return uint64(d.free), 20e9, nil }

func TestWriterSparesTheDisk(t *testing.T) {
	chunk := make([]byte, 10e6)
	for name, c := range map[string]struct {
		free, size, left int
		want             error
	}{
		"room":                    {5e9, 1e9, 4e9, nil},
		"near eviction":           {4e9, 1e9, 3.5e9, syscall.ENOSPC},
		"small on a crowded disk": {2e9, 20e6, 1.9e9, nil},
		"small on a full disk":    {400e6, 20e6, 400e6, syscall.ENOSPC},
	} {
		d := &nodeDisk{free: c.free}
		w := &diskWriter{disk: d}
		var err error
		for err == nil && w.written < c.size {
			_, err = w.Write(chunk)
		}
		if !errors.Is(err, c.want) || d.free < c.left || d.mostDirty > flushEvery {
			t.Errorf("%s: %+v, %v", name, *d, err)
		}
	}
}
