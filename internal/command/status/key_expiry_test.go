package status

import (
	"testing"
	"time"

	"bastide/internal/scaleway/identity"
)

func TestTheWarningFitsTheLifeOfAKey(t *testing.T) {
	end := time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)
	for created, early := range map[time.Time]time.Duration{
		end.Add(-364 * day): 30 * day, end.Add(-30 * day): 10 * day, end.Add(-day): 8 * time.Hour, {}: 30 * day, end.Add(day): 30 * day,
	} {
		e := KeyExpiry("storage", identity.KeyLife{Created: created, Expires: end})
		if e.Soon(end.Add(-early-time.Minute)) || !e.Soon(end.Add(-early+time.Minute)) {
			t.Errorf("a key of %s: the warning comes %s before its end, want %s", created, e.Early, early)
		}
	}
}
