package source

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

func TestTheSharedCacheHonoursPins(t *testing.T) {
	w := newWorld(t)
	cache := t.TempDir()
	first := packed(t, "app", "1.2.3", "first")
	second := packed(t, "app", "1.2.3", "second")
	shared := func(e *estate.Estate, offline bool) ([]byte, error) {
		kept.Clear()
		return Shared(t.Context(), Options{Offline: offline, LookupEnv: func(string) (string, bool) { return w.url, true }}, cache, e, app)
	}
	refused := func(offline bool, words string) {
		t.Helper()
		_, err := shared(w.e, offline)
		want(t, err, outcome.Refused, words)
		if errors.Is(err, ErrUnavailable) {
			t.Errorf("a stand-in could hide this: %v", err)
		}
	}
	w.offers("1.2.3", first)
	if err := errors.Join(w.download(app), os.RemoveAll(filepath.Join(w.e.Dir, CacheDir))); err != nil {
		t.Fatal(err)
	}

	w.offers("1.2.3", second)
	refused(false, "has changed in its repository")
	if archive, err := shared(&estate.Estate{Dir: t.TempDir()}, false); err != nil || !bytes.Equal(archive, second) {
		t.Fatalf("an environment without a pin: %v", err)
	}
	refused(true, "run the command without --offline")

	w.offers("1.2.3", first)
	for _, offline := range []bool{false, true} {
		if archive, err := shared(w.e, offline); err != nil || !bytes.Equal(archive, first) {
			t.Errorf("the pinned archive is back; offline %t: %v", offline, err)
		}
	}
}
