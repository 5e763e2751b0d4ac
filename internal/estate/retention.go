package estate

import "time"

// Retention says which restore points, or which copies of them, stay.
type Retention struct {
	Every               time.Duration
	Keep, Daily, Weekly int
}

// Retention is that of points.
func (p Points) Retention() Retention {
	return Retention{Every: p.Period(), Keep: p.Keep, Daily: p.Daily, Weekly: p.Weekly}
}

// Retention is that of copies.
func (c Copies) Retention() Retention {
	return Retention{Every: c.Period(), Keep: c.Keep, Daily: c.Daily, Weekly: c.Weekly}
}

// Count is how many stay on the fullest day of an even schedule. One that is always in two tiers counts once.
func (r Retention) Count() int {
	days := r.Keep * int(r.Every.Hours()) / 24
	weeks := max(days, r.Daily) / 7
	return r.Keep + max(0, r.Daily-days) + max(0, r.Weekly-weeks)
}

func (s *source) validateTiers(path string, r Retention) {
	const do = "write a number from 0 to 1000"
	s.between(path+".daily", r.Daily, 0, mostSnapshots, "it is a number of days", do)
	s.between(path+".weekly", r.Weekly, 0, mostSnapshots, "it is a number of weeks", do)
}
