package ledger

import (
	"slices"
	"strings"
	"time"
)

// File is what the ledger has to know of the checkout in which a command runs.
type File struct {
	Points, Copies Retention
	KeepDeleted    time.Duration
	WithoutDumps   bool
	Databases      []string
	Replica        string
	Stale          bool // another checkout is the current one, so a command may refuse this
}

// noteFile follows the retention of the last up. After one that has failed, either retention is right.
func (l *Ledger) noteFile(c Command) error {
	if !slices.Contains([]string{"up", "upgrade"}, c.Name) || c.refused() {
		return nil
	}

	a := &l.archive
	l.noteUnusable(c)
	points := a.promisedPoints()
	copies := a.promisedCopies()
	l.undo.until = l.undo.until.Add(min(0, c.File.Points.span()-a.span()))
	if c.Exit != 0 {
		a.files = append(a.files, c.File)
		return nil
	}
	a.files = []File{c.File}

	for _, p := range a.all {
		pointGoes := p.listed && slices.Contains(points, p) && !slices.Contains(a.promisedPoints(), p)
		copyGoes := listed(l.last.Copies, p.ID).Whole && slices.Contains(copies, p) && !slices.Contains(a.promisedCopies(), p)
		unsaid := func(kind string) bool { return !strings.Contains(c.Question.Notes, "retention of "+kind) }
		if (pointGoes && unsaid("restore points")) || (copyGoes && unsaid("off-site copies")) {
			return KeptRule.Broken("%s gives up %s, and its plan says nothing of a retention", c.Name, p.ID)
		}
	}
	return nil
}

// noteUnusable accepts that a file cannot use some backups, if its plan has said so.
func (l *Ledger) noteUnusable(c Command) {
	a := &l.archive
	moves := c.File.Replica != a.currentFile().Replica
	unrecorded := len(a.files) > 1 || c.Exit != 0
	if moves && (unrecorded || strings.Contains(c.Question.Notes, "store.replica")) {
		l.last.Copies = nil
		for _, p := range a.all {
			p.copied = false
		}
	}

	for _, p := range a.all {
		named := !p.listed || strings.Contains(c.Question.Notes, p.ID)
		p.announced = p.announced || (named && !p.fits(c.File))
	}
}

// fits reports whether a file has all databases of a point.
func (p Point) fits(f File) bool {
	return !slices.ContainsFunc(p.Databases, func(name string) bool { return !slices.Contains(f.Databases, name) })
}

func (a *archive) currentFile() File { return a.files[len(a.files)-1] }

// giveUp ends the promises for a point that the user deletes.
func (l *Ledger) giveUp(c Command) {
	id := c.Question.Point
	if id == "" {
		return
	}

	l.archive.find(id).listed = false
	l.archive.find(id).deleted = true
	if l.archive.find(id).Undo {
		l.undo = undo{}
	}
	for s, last := range l.lost {
		if last == id {
			l.lost[s] = l.archive.lastWith(s)
		}
	}
}

// span returns how long an undo point stays at least.
func (a *archive) span() time.Duration {
	shortest := a.files[0].Points.span()
	for _, f := range a.files {
		shortest = min(shortest, f.Points.span())
	}
	return shortest
}

func (a *archive) promisedPoints() []*entry {
	return a.promisedByAll(func(f File) Retention { return f.Points }, func(*entry) bool { return true })
}

func (a *archive) promisedCopies() []*entry {
	return a.promisedByAll(func(f File) Retention { return f.Copies }, func(p *entry) bool { return p.copied })
}

func (a *archive) promisedByAll(rule func(File) Retention, counts func(*entry) bool) []*entry {
	kept := slices.Clone(a.all)
	for _, f := range a.files {
		promised := a.promisedOfEachKind(rule(f), counts)
		kept = slices.DeleteFunc(kept, func(p *entry) bool { return !slices.Contains(promised, p) })
	}
	return kept
}
