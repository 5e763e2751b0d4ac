package compat

import "time"

// release is a commit whose stored formats must keep working.
type release struct {
	commit string
	stored string // the folder with what it stored, whose README says which test opens which file

	at time.Time // when tests open those files: their certificates are valid then. No test uses today's date
}

var (
	first   = release{"56530c70", "testdata/format1/", time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)}
	second  = release{"b60df786", "testdata/format2/", time.Date(2026, 12, 28, 0, 0, 0, 0, time.UTC)}
	third   = release{"59ee5246", "testdata/format3/", time.Date(2026, 12, 29, 0, 0, 0, 0, time.UTC)}
	fourth  = release{"5f6e5cd4", "testdata/format4/", time.Date(2026, 12, 30, 0, 0, 0, 0, time.UTC)}
	fifth   = release{"37a5ecb3", "testdata/format5/", time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC)}
	sixth   = release{"e2f1e4fb", "testdata/format6/", time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC)}
	seventh = release{"9800a18f", "testdata/format7/", time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC)}
	eighth  = release{"232bce80", "testdata/format8/", time.Date(2027, 1, 9, 0, 0, 0, 0, time.UTC)}

	releases = []release{first, second, third, fourth, fifth, sixth, seventh, eighth}

	// These lists say which folders contain a kind of file. A folder need not repeat a format that has not changed.
	withTeam        = []release{second, third, fourth, fifth, sixth}
	withOperators   = []release{third, fourth, fifth, sixth}
	withAlerts      = []release{second, third}
	withRepairs     = []release{third, eighth}
	withPoints      = []release{fourth, fifth, sixth}
	withLedger      = []release{fourth, fifth, sixth}
	withSeals       = []release{fifth, sixth}
	withPod         = []release{fifth, sixth}
	withKeptVolumes = []release{sixth}
	withRetention   = []release{sixth}
	withHolds       = []release{sixth}
)
