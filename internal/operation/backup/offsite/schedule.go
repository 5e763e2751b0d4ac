package offsite

import (
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/backup/retention"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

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
	p, err := choose(all, copies, "")
	return err == nil && (begun(copies, p) || p.Taken.Sub(Newest(copies)) >= every-every/20)
}

// begun says that a point has a copy that is worth completing.
func begun(copies []Copy, p points.Point) bool {
	return p.Taken.After(Newest(copies)) && slices.ContainsFunc(copies, func(c Copy) bool { return c.ID == p.ID })
}

// choose finds a whole point. Without an ID, it is one whose copy was begun, or else the newest that no restore took.
func choose(all points.List, copies []Copy, id string) (chosen points.Point, err error) {
	for _, p := range slices.Backward(all.In(points.Whole)) {
		switch {
		case p.ID == id, id == "" && begun(copies, p):
			return p, nil
		case id == "" && chosen.ID == "" && p.Undoes.Point == "":
			chosen = p
		}
	}
	switch {
	case id != "":
		err = outcome.Refuse(notCopied, "there is no whole restore point "+id,
			advice.Sayf("`%s` shows all", advice.Bastide("backup", "list", advice.Env)))
	case chosen.ID == "":
		err = outcome.Refuse(notCopied, "there is no whole restore point", advice.Sayf("take one with `%s`", points.TakeOne))
	}
	return chosen, err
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
	if whole(c) {
		b.Quality = retention.Whole
	}
	return b
}
