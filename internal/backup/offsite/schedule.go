package offsite

import (
	"slices"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/backup/retention"
	"bastide/internal/backup/source"
	"bastide/internal/estate"
)

// whole says that a copy has all that its point had.
func whole(c Copy) bool { return !c.Unfinished && c.Damaged == "" }

// Newest is the time of the newest point that has a whole copy; zero if there is none.
func Newest(copies []Copy) time.Time {
	for _, c := range slices.Backward(copies) {
		if whole(c) {
			return c.Taken
		}
	}
	return time.Time{}
}

// Due says that the schedule asks for a copy. It compares the times of points, so a slow copy delays no later one.
func Due(all points.List, copies []Copy, every time.Duration) bool {
	backups := source.Catalog{Points: all, Copies: copies}
	p, err := backups.ToCopy("")
	newest := Newest(copies)
	mends := p.State == points.Whole && p.Taken.After(newest) &&
		slices.ContainsFunc(copies, func(c Copy) bool { return c.Taken.Equal(newest) && len(Lacks(c)) > 0 })
	return err == nil && (backups.Begun(p) || mends || p.Taken.Sub(newest) >= every-every/20)
}

// Lacks names what the copy of a partial point should have too.
func Lacks(c Copy) (names []string) {
	for _, l := range c.LeftOut {
		if l.Failed {
			names = append(names, l.Name())
		}
	}
	return names
}

// Outdated returns those of the finished copies that a retention gives up now.
func Outdated(finished []Copy, wanted estate.Retention) []Copy {
	if len(finished) == 0 {
		return nil
	}
	return outdated(finished, finished[len(finished)-1], wanted)
}

// outdated are the copies that may go once another is made. Those that the estate wrote before it was rebuilt
// elsewhere stay.
func outdated(all []Copy, made Copy, wanted estate.Retention) (old []Copy) {
	var judged []retention.Backup
	for _, c := range all {
		if !c.Unfinished && c.Origin == made.Origin {
			judged = append(judged, asBackup(c))
		}
	}
	goes := retention.Outdated(judged, wanted)
	newer := 0 // a damaged copy may have good parts, so it too waits for enough whole ones
	for _, c := range slices.Backward(all) {
		switch {
		case c.Unfinished && c.Taken.Before(made.Taken), goes[c.ID] && c.ID != made.ID && newer >= wanted.Keep:
			old = append(old, c)
		case whole(c) && c.Origin == made.Origin:
			newer++
		}
	}
	return old
}

// asBackup dates a copy by its point, because an old point can be copied late.
func asBackup(c Copy) retention.Backup {
	b := retention.Backup{ID: c.ID, At: c.Taken, Quality: retention.Broken, Undo: c.Undoes.Point != "",
		Volumes: len(c.Volumes) > 0, Databases: len(c.Databases) > 0}
	if whole(c) && len(Lacks(c)) > 0 {
		b.Quality = retention.Partial
	} else if whole(c) {
		b.Quality = retention.Whole
	}
	return b
}
