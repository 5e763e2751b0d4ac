package estate

import "slices"

// doubtBackup warns of keys that are written and have no effect, and of a default that cannot apply. Only the text
// shows them.
func (s *source) doubtBackup(e *Estate) {
	const points, copies = "backup.points", "backup.copies"
	if e.Backup == nil {
		return
	}

	if p := e.Services.Postgres; p != nil && p.Volume.Size > LargestDumped && !writes(s, "backup.postgres") {
		e.passedOver = append(e.passedOver, newWarning(about("backup.postgres", "off"), "is off",
			"Scaleway takes no logical backup of a volume above "+LargestDumped.String(),
			"rely on services.postgres.backup, and write `postgres: false` under backup"))
	}
	if (writes(s, points) || slices.Contains(s.blank, points)) && !e.TakesPoints() {
		e.passedOver = append(e.passedOver, newWarning(points, "takes no restore point",
			"it is only their schedule, and the file names no data for them",
			"write `volumes: true` under backup, or remove backup.points"))
	}
	if slices.Contains(s.blank, copies) {
		e.passedOver = append(e.passedOver, newWarning(about(copies, "empty"), "has no value", "so nothing is copied",
			copiesHint))
	}
}

const copiesHint = "write `copies: {}` for a daily copy, or remove the line for none"

// backupWarnings name the settings that do less than they seem to.
func (e *Estate) backupWarnings(warn func(path, what, why, hint string)) {
	b := e.Backup
	if b == nil {
		return
	}

	if b.Postgres && !e.TakesPoints() { // with volumes, a database in the cluster is saved too
		warn(about("backup.postgres", "unused"), "takes no restore point",
			"it saves only the managed databases of services.postgres, and the file has none",
			"for a database that runs in the cluster, write `volumes: true` under backup")
	}
	if e.CopiesPoints() && b.Copies.Period() < b.Points.Period() {
		warn("backup.copies.every", "is "+b.Copies.Every+", but copies come only every "+b.Points.Every,
			"each copy needs a new restore point", "give backup.points.every the same value")
	}
}
