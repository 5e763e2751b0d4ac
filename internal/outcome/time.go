package outcome

import "time"

// Time writes a moment for people. It is in UTC, like the IDs of backups, so that a flag such as --at reads it back.
func Time(at time.Time) string { return at.UTC().Format(time.DateTime) + " UTC" }
