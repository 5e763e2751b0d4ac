package ledger

import (
	"fmt"
	"slices"
	"time"
)

// Point is a restore point or a copy, as bastide lists it.
type Point struct {
	ID     string
	Stores []Store
	Whole  bool
	Undo   bool

	Databases []string
}

func (p Point) String() string {
	text := p.ID
	if p.Undo {
		text += "(undo)"
	}
	if !p.Whole {
		text += fmt.Sprint("(not whole)", p.Stores)
	}
	return text
}

// Retention has the fields of the file that keep points or copies.
type Retention struct {
	Every               time.Duration
	Keep, Daily, Weekly int
}

func (r Retention) span() time.Duration { return time.Duration(r.Keep) * r.Every }

// entry is a point with the values that the stores had when it was taken.
type entry struct {
	Point
	taken        time.Time
	values       Values // Closed if nobody knows
	listed       bool   // it still exists
	databaseLost string // the last point with its data, if it was lost then
	announced    bool   // a plan has said that the file cannot restore it, or it was taken with another file
	deleted      bool   // the user has begun to delete it
	copied       bool   // it has or had a whole copy
}

// archive has every point that there ever was, the oldest first.
type archive struct {
	files []File // the one that was applied last, or those that may be
	all   []*entry
}

func (a *archive) find(id string) *entry {
	if i := slices.IndexFunc(a.all, func(p *entry) bool { return p.ID == id }); i >= 0 {
		return a.all[i]
	}
	return &entry{}
}

func (a *archive) only(chosen func(*entry) bool) []*entry {
	return slices.DeleteFunc(slices.Clone(a.all), func(p *entry) bool { return !chosen(p) })
}

func (a *archive) lastWith(s Store) (id string) {
	for _, p := range a.all {
		if p.listed && !p.Undo && p.values[s].IsData() {
			id = p.ID
		}
	}
	return id
}

func (a *archive) newestUndo() (taken time.Time) {
	for _, p := range a.all {
		if p.Undo {
			taken = p.taken
		}
	}
	return taken
}

// loads says that there was such a point, and that nothing is wrong with its dump.
func (a *archive) loads(id string) bool { return id != "" && !a.find(id).values[Database].poisoned() }

func listed(all []Point, id string) (p Point) {
	if i := slices.IndexFunc(all, func(p Point) bool { return p.ID == id }); i >= 0 {
		return all[i]
	}
	return p
}

// judgeBackup wants what a command has reported to exist, and a new whole point to have all that was in use.
func (l *Ledger) judgeBackup(c Command, now Reading) error {
	taken := slices.DeleteFunc(slices.Clone(now.Points), func(p Point) bool { return l.archive.find(p.ID).ID != "" })
	noPoint := c.Name == "backup create" && len(taken) == 0
	noCopy := c.Name == "backup copy" && len(now.Copies) == 0 && c.File.Replica == l.archive.currentFile().Replica
	if c.Exit == 0 && (noPoint || noCopy) {
		return PointRule.Broken("%s has passed, and made none", c.Name)
	}
	for _, p := range taken {
		for s, value := range l.last.Values {
			wanted := s != Database || !c.File.WithoutDumps
			if p.Whole && wanted && value.IsData() && !slices.Contains(p.Stores, s) {
				return PointRule.Broken("the whole point %s lacks %s", p.ID, s)
			}
		}
	}
	return nil
}

// notePoints gives new points the values from before the command, because nothing writes during one.
func (l *Ledger) notePoints(now Reading) (err error) {
	for _, p := range now.Points {
		if l.archive.find(p.ID).ID != "" {
			continue
		}
		e := &entry{Point: p, taken: l.last.Now, values: Values{}, databaseLost: l.lost[Database],
			announced: !p.fits(l.archive.currentFile())}
		for _, s := range p.Stores {
			e.values[s] = l.last.Values[s]
			destroyed := s == Database && e.values[s] == Removed
			if e.values[s] == Gone || destroyed { // the command has created it first
				e.values[s] = Empty
			}
			if a := l.open[s]; a != nil && !p.Undo && !l.held[s].IsData() && a.before[0].IsData() && a.written == "" &&
				!a.isSource(l.held[s]) {
				err = PointRule.Broken("the point %s has saved the half-restored %s", p.ID, s)
			}
		}
		l.archive.all = append(l.archive.all, e)
	}
	return err
}

// promised are the points that the manual's table keeps.
func (r Retention) promised(all []*entry) []*entry {
	var scheduled, daily, weekly []*entry
	const day = 24 * time.Hour
	for i, p := range all {
		var before time.Time
		if i > 0 {
			before = all[i-1].taken
		}
		if p.taken.Sub(before) >= r.Every {
			scheduled = append(scheduled, p)
		}
		if !p.taken.Truncate(day).Equal(before.Truncate(day)) {
			daily = append(daily, p)
		}
		if !p.taken.Truncate(7 * day).Equal(before.Truncate(7 * day)) { // Go's time begins on a Monday
			weekly = append(weekly, p)
		}
	}
	newest := func(n int, of []*entry) []*entry { return of[max(0, len(of)-n):] }
	return slices.Concat(newest(r.Keep, all), newest(r.Keep, scheduled), newest(r.Daily, daily), newest(r.Weekly, weekly))
}

// promisedOfEachKind counts volumes and databases separately.
func (a *archive) promisedOfEachKind(r Retention, counts func(*entry) bool) (kept []*entry) {
	for _, kind := range [][]Store{{VolumeA, VolumeB, Queue}, {Database}} {
		ofKind := func(s Store) bool { return slices.Contains(kind, s) }
		kept = append(kept, r.promised(a.only(func(p *entry) bool {
			return p.Whole && !p.Undo && slices.ContainsFunc(p.Stores, ofKind) && counts(p)
		}))...)
	}
	return kept
}

func (l *Ledger) judgePoints() error {
	a := &l.archive
	now := l.last
	wanted := a.promisedPoints()
	wanted = append(wanted, a.only(func(p *entry) bool { return p.Undo && now.Now.Sub(p.taken) < a.span() })...)
	for _, s := range Stores {
		wanted = append(wanted, a.find(l.lost[s]))
		with := a.only(func(p *entry) bool { return slices.Contains(p.Stores, s) })
		if n := len(with); n > 0 && now.Values[s] == Removed && now.Now.Sub(with[n-1].taken) < a.span() {
			wanted = append(wanted, with[n-1])
		}
		if open := l.open[s]; open != nil && !now.Values[s].IsData() && open.before[0].IsData() && open.written == "" {
			wanted = append(wanted, a.find(open.point))
		}
	}
	for _, p := range wanted {
		if have := listed(now.Points, p.ID); p.listed && a.loads(p.ID) && (have.ID == "" || (p.Whole && !have.Whole)) {
			return PointRule.Broken("the point %s is gone or broken", p.ID)
		}
		for s, value := range p.values {
			if p.listed && a.loads(p.ID) && s != Etcd && value.IsData() && !now.backsUp(value) {
				return KeptRule.Broken("no snapshot or dump has %s of the point %s", value, p.ID)
			}
		}
	}
	for _, p := range a.all {
		p.listed = listed(now.Points, p.ID).ID != "" && !p.deleted
	}
	return nil
}

func (l *Ledger) judgeSchedule(c Command) error {
	recent := l.archive.only(func(p *entry) bool {
		exists := listed(l.last.Points, p.ID).ID != ""
		return exists && !p.Undo && l.last.Now.Sub(p.taken) < c.File.Points.Every+time.Hour
	})
	if c.Name == "maintain" && c.Exit == 0 && len(recent) == 0 && l.last.Values[VolumeA].IsData() {
		return PointRule.Broken("maintain has passed, and has not taken the point that was due")
	}
	return nil
}

func (l *Ledger) judgeCopies(before []Point) error {
	a := &l.archive
	for _, p := range a.all {
		p.copied = p.copied || listed(l.last.Copies, p.ID).Whole
	}
	wanted := a.promisedCopies()
	for _, last := range l.lost {
		wanted = append(wanted, a.find(last))
	}
	for _, p := range wanted {
		if listed(before, p.ID).Whole && !listed(l.last.Copies, p.ID).Whole {
			return PointRule.Broken("the copy of %s is gone or broken", p.ID)
		}
	}
	return nil
}
