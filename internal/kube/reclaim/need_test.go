package reclaim

import (
	"testing"
	"time"
)

func TestNeedAndDateCountOnlyWithTheMarkOfTheLastClaim(t *testing.T) {
	for name, c := range map[string]struct {
		volume Waiting
		need   Need
		since  time.Time
	}{
		"dated":           {waiting(marked, keptSince(date)), NeverNeeded, start},
		"needed":          {waiting(marked, keptSince(date+",needed")), Needed, start},
		"was needed":      {waiting(marked, keptSince(date+",was-needed")), WasNeeded, start},
		"no mark":         {volume: waiting(keptSince(date + ",needed"))},
		"an earlier mark": {volume: waiting(marked, reclaimed, keptSince(date+",needed"))},
		"a broken date":   {volume: waiting(marked, keptSince("Monday"))},
	} {
		expect(t, name+": need", c.volume.Need(), c.need)
		expect(t, name+": date", c.volume.Since(), c.since)
	}
}

func TestANeedIsStoredAfterTheDate(t *testing.T) {
	f := newAPI(t)
	w := waiting(marked, keptSince(date))
	f.put("/api/v1/persistentvolumes", &w.PersistentVolume)

	noError(t, w.BeginNeed(t.Context(), f.client))
	expectVolume(t, "BeginNeed", f.stored("pv"), volume(retained, marked, keptSince(date+",needed")))

	noError(t, w.EndNeed(t.Context(), f.client, start.Add(day)))
	expectVolume(t, "EndNeed", f.stored("pv"), volume(retained, marked, keptSince("2026-03-02T12:00:00Z,was-needed")))

	noError(t, w.DateAsNeeded(t.Context(), f.client, start, Settings{Period: day}))
	expectVolume(t, "DateAsNeeded", f.stored("pv"), volume(retained, marked, keptSince(date+",needed"), keptFor("24h0m0s"), withQuota("0")))
}
