package offsite

import (
	"strings"
	"testing"

	"bastide/internal/backup"
	"bastide/internal/session"
	"bastide/internal/store"
)

// noticesOf returns what a new run says.
func (w *world) noticesOf(run func(*session.Session)) (said string) {
	silent := w.session("fr-par", nil)
	config := silent.Config()
	config.Notice = func(text string) { said += text + "\n" }
	s := session.New(silent.Estate, config)
	s.Use(w.bundle)
	run(s)
	w.must(s.Close())
	return said
}

func TestACopySaysThatItWasNotReadBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.locked("fr-par")
	p := w.point("data")
	for _, schedule := range []string{"", "168h"} {
		said := w.noticesOf(func(s *session.Session) {
			s.Estate.Backup.Copies.Check = schedule
			_, err := Create(t.Context(), s, p.ID)
			w.must(err)
		})
		if strings.Contains(said, p.ID+" --from replica") != (schedule == "") {
			t.Errorf("with the schedule %q: %q", schedule, said)
		}
	}
}

func TestARunningCopyIsWarnedOf(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	want := func(point string, warns bool) {
		t.Helper()
		said := w.noticesOf(func(s *session.Session) { backup.WarnOfRunningCopy(t.Context(), s, point, "") })
		if strings.Contains(said, "busy with the copy of A") != warns {
			t.Errorf("%q: %q", point, said)
		}
	}
	held, err := w.bucket.CopyLock().Acquire(t.Context(), store.Request{Command: store.CopyOf("A")})
	w.must(err)
	want("", true)
	want("A", true)
	want("B", false)
	held.Release(t.Context())
	want("", false)
}
