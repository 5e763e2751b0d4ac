package estate

import "time"

var checkPeriods = []string{"24h", "48h", "72h", "168h", "336h", "672h", "720h"}

// CheckPeriod is the time between two checks of a point; 0 if the file asks for none.
func (p Points) CheckPeriod() time.Duration {
	d, _ := time.ParseDuration(p.Check) // it is valid or empty
	return d
}

// CheckPeriod is the time between two checks of a copy; 0 if the file asks for none.
func (c Copies) CheckPeriod() time.Duration {
	d, _ := time.ParseDuration(c.Check) // it is valid or empty
	return d
}

func (s *source) validateBackupChecks(e *Estate) {
	if e.Backup == nil {
		return
	}
	const why = "checks are 1 to 30 days apart"
	if e.Backup.Points.Check != "" && !e.TakesPoints() {
		s.refuse("backup.points.check", "has nothing to check", "the file asks for no restore points",
			"set backup.volumes to true")
	} else {
		s.validatePeriod("backup.points.check", e.Backup.Points.Check, checkPeriods, why)
	}
	if e.Backup.Copies != nil {
		s.validatePeriod("backup.copies.check", e.Backup.Copies.Check, checkPeriods, why)
	}
}
