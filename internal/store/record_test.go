package store

import (
	"strings"
	"testing"
)

func TestRecordsCanBeOverwrittenIndefinitely(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s := newPlace(t).store(Terms{})
	if err := s.Ensure(ctx); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		key    string
		before int // versions that an older release has left
		write  func() error
	}{
		{TeamKey, 1000, func() error { return s.KeepTeamRecord(ctx, []byte("{}")) }},
		{podKey, 30, func() error { return s.KeepPodRecord(ctx, PodRecord{}) }},
		{Checked("points").key(), 30, func() error { return s.KeepChecks(ctx, "points", Checks{}) }},
		{emptyDatabasesKey, 30, func() error { return EmptyDatabases{s}.write(ctx, nil) }},
	} {
		for range c.before {
			if _, err := s.put(ctx, c.key, []byte("old"), "application/json"); err != nil {
				t.Fatal(err)
			}
		}

		if err := c.write(); err != nil {
			t.Fatal(err)
		}
		if o, err := s.get(ctx, c.key); err != nil || strings.HasPrefix(string(o.body), "old") {
			t.Errorf("%s contains %q: %v", c.key, o.body, err)
		}
		if all, err := s.versions(ctx, c.key); err != nil || len(all) != keptVersions+1 {
			t.Errorf("%s has %d versions: %v", c.key, len(all), err)
		}
	}
}
