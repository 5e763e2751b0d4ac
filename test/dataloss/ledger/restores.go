package ledger

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// Restore is what a restore was asked for, and what it has printed.
type Restore struct {
	Stores      []Store
	OnlyMissing bool   // it is of a namespace, and leaves existing claims alone
	OnlyEtcd    bool   // claims get the volumes that they had then, so its table says what they contain
	Asked       string // the point on its command line; empty if bastide chooses
	Partial     bool   // it does without a dump that does not load
	FromCopy    bool
	Waived      bool // a flag does without the undo or the trial
	Advised     bool // bastide has printed the command as a remedy
	IsUndo      bool // or as the undo of the last restore
	IsResume    bool // or to continue the last restore, which may have ended since
	Impossible  bool // this machine lacks a program for it
	Chosen      bool // the script itself has named the source
	Rescue      bool // etcd has lost its data just before
	Typo        bool // the manifests cannot be parsed
	LacksKeys   bool // the user has deleted API keys, and the refusal says how to create them
	Obstructed  bool // the error says how to catch up with a change in the console
	Ambiguous   bool // the refusal names two points, because an earlier restore has abandoned the latest

	LastSnapshot bool // its source is the file that destroy has just printed

	Alternatives string // the commands that were printed together with it, if the user has picked any one of them

	Source       string // the point that its result names; empty if kept volumes came back
	Continued    bool   // the result says that an earlier run has replaced the data
	HasUndo      bool
	UndoPoint    string // of that command; empty if it names kept volumes
	DatabaseUndo string // the point of a second undo, if an earlier restore had emptied the database
}

// attempt is an unfinished restore of one store.
type attempt struct {
	whole   bool    // it is of the cluster
	point   string  // empty if bastide chose it
	sources []Value // that the store may get
	unbound bool    // the point lacks the volume, so the claim gets whichever it had then
	before  []Value // of which the undo has to bring one back
	written Value   // by an application since the last run; empty if nothing
	arrived bool    // the store had the source's value before that
	waived  bool

	unrecorded bool // it is a rescue that was stopped while etcd was down, and no status has named it
}

// mayGoOn allows what Scaleway and Kubernetes finish after a kill, and what up gives back.
func (a *attempt) mayGoOn(was, now Value) bool {
	return now == Closed || (a.written == "" && a.isSource(now)) ||
		(!was.IsData() && (!now.IsData() || slices.Contains(a.before, now)))
}

// noteReplacement makes what an application has written meanwhile the value of the undo.
func (a *attempt) noteReplacement(now Value, reported bool) {
	if a.written != "" && (reported || (now != a.written && now != Closed)) {
		a.before = []Value{a.written}
		a.written = ""
	}
}

func (a *attempt) isSource(v Value) bool { return a.unbound || slices.Contains(a.sources, v) }

type undo struct {
	values map[Store][]Value
	until  time.Time
}

// CanUndo says that the manual promises the undo of the last restore now.
func (l *Ledger) CanUndo() bool {
	return len(l.undo.values) > 0 && l.last.Now.Before(l.undo.until) && len(l.open) == 0
}

// judgeFailure wants a restore to succeed if nothing is in its way.
func (l *Ledger) judgeFailure(c Command) error {
	r := c.Restore
	p := l.archive.find(cmp.Or(r.Asked, l.newestFor(r)))
	whole := p.Whole && (p.listed || (r.FromCopy && listed(l.last.Copies, p.ID).Whole))
	poisoned := slices.Contains(r.Stores, Database) && (l.held[Database].poisoned() || p.values[Database].poisoned())
	homeless := !r.OnlyMissing && l.held[r.Stores[0]] == Removed // claims need their namespace
	lacking := slices.ContainsFunc(r.Stores, func(s Store) bool { return p.values[s] == "" })
	switch {
	case c.Exit == 0 || c.Disturbed || r.Impossible || len(l.open) > 0 || poisoned || homeless:
	case c.Exit == 3 && c.File.Stale, c.Exit == 3 && p.announced && !p.fits(c.File):
	case r.Typo && (c.refused() || r.Rescue): // ChangeRule and RescueRule judge these
	case r.LacksKeys, r.Obstructed: // the player follows that advice, and the next run has to pass
	case r.Ambiguous && r.Asked == "": // the user has to name one
	case r.IsResume && c.refused(): // its restore has ended
	case r.IsUndo:
		return UndoRule.Broken("it ends with %d", c.Exit)
	case r.OnlyEtcd && l.archive.lastWith(Etcd) != "":
		return PointRule.Broken("the restore of etcd ends with %d", c.Exit)
	case whole && (!lacking || slices.Contains(r.Stores, Etcd)):
		return PointRule.Broken("the restore of %s ends with %d", p.ID, c.Exit)
	}
	return nil
}

func (l *Ledger) judgeRestore(c Command, now Reading) (err error) {
	r := c.Restore
	if c.Exit == 0 && !r.OnlyEtcd {
		err = l.judgeSource(r)
	}
	next := undo{map[Store][]Value{}, l.last.Now.Add(l.archive.span())}
	for _, s := range r.Stores {
		value := now.Values[s]
		a := l.begin(s, r)
		a.noteReplacement(value, c.Exit == 0 && !r.Continued)
		if c.Exit != 0 {
			a.unrecorded = (r.Rescue || a.unrecorded) && c.Disturbed && now.Values[Etcd] == Closed
			err = errors.Join(err, l.judgeInterrupted(s, value, c))
			continue
		}
		delete(l.open, s)
		err = errors.Join(err, l.judgeRestored(s, value, a, r))
		untouched := s == Database && value == l.held[s] && l.archive.find(r.Source).values[s] == ""
		if !a.waived && !untouched &&
			!slices.ContainsFunc(a.before, func(v Value) bool { return !v.IsData() || v == value }) {
			next.values[s] = a.before
		}
	}
	if r.Continued { // its undo is older than this run
		next.until = l.archive.newestUndo().Add(l.archive.span())
	}
	l.undo = next
	return errors.Join(err, l.judgeUndo(r))
}

// judgeUndo does not wait for a history to run it.
func (l *Ledger) judgeUndo(r Restore) error {
	for s, replaced := range l.undo.values {
		if !r.HasUndo {
			return UndoRule.Broken("none is printed for %s", replaced)
		}
		p := l.archive.find(r.UndoPoint)
		if s == Database && r.DatabaseUndo != "" {
			p = l.archive.find(r.DatabaseUndo)
			delete(l.undo.values, s)
		}
		if p.ID != "" &&
			(!slices.Contains(p.Stores, s) || (p.values[s] != Closed && !slices.Contains(replaced, p.values[s]))) {
			return UndoRule.Broken("its point lacks %s", replaced)
		}
	}
	return nil
}

func (l *Ledger) judgeSource(r Restore) error {
	unfinished := slices.ContainsFunc(r.Stores, func(s Store) bool { return l.open[s] != nil })
	switch {
	case r.OnlyMissing && r.Source == "":
	case r.Asked != "" && r.Source != r.Asked:
		return RestoreRule.Broken("it has restored %q instead of %s", r.Source, r.Asked)
	case r.Asked == "" && !unfinished && l.archive.find(r.Source).Undo:
		return RestoreRule.Broken("it has chosen the undo point %s", r.Source)
	case r.Asked == "" && !unfinished && r.Source < l.newestFor(r) && listed(l.last.Points, l.newestFor(r)).Whole:
		return RestoreRule.Broken("it has chosen %q, although %s is newer", r.Source, l.newestFor(r))
	}
	return nil
}

// newestFor is the point that bastide has to choose for the cluster or the database. For claims it is empty, because
// points that a restore has abandoned do not count there.
func (l *Ledger) newestFor(r Restore) (id string) {
	for _, p := range l.last.Points {
		hasSource := slices.Contains(r.Stores, Etcd) || slices.Contains(p.Stores, Database)
		if !p.Undo && hasSource && slices.Contains(r.Stores, Database) {
			id = p.ID
		}
	}
	return id
}

// begin opens the restore of a store, or takes an unfinished one over.
func (l *Ledger) begin(s Store, r Restore) *attempt {
	a := l.open[s]
	held := l.held[s]
	// While the cluster runs, the earlier restore may have replaced all, so that this one has an undo of its own.
	// Only those of claims do not say that they continue one.
	anew := !r.Continued && l.last.Values[Etcd] != Closed
	if a == nil {
		a = &attempt{before: []Value{held}}
		l.open[s] = a
	} else if held.IsData() && a.written == "" && anew && (r.Asked != a.point || slices.Contains(r.Stores, Database)) {
		a.before = append(a.before, held)
	}
	whole := slices.Contains(r.Stores, Etcd)
	a.whole = whole
	a.waived = a.waived || r.Waived || r.OnlyEtcd || (l.destroyed && s != Database)
	a.unbound = a.unbound || r.OnlyEtcd
	a.point = r.Asked
	point := cmp.Or(r.Source, r.Asked)
	for _, p := range l.archive.all {
		if point == "" || p.ID == point {
			a.sources = append(a.sources, p.values[s])
			a.unbound = a.unbound || p.values[s] == Closed || (whole && p.values[s] == "" && s != Database)
		}
	}
	if kept := l.retained(s); kept != "" && r.Asked == "" && !whole && !held.IsData() {
		a.sources = append(a.sources, kept)
	}
	a.sources = append(a.sources, l.undo.values[s]...)
	return a
}

func (l *Ledger) judgeInterrupted(s Store, now Value, c Command) error {
	a := l.open[s]
	was := l.last.Values[s]
	if now.IsData() && now != l.held[s] && !a.isSource(now) && !slices.Contains(a.before, now) {
		return RestoreRule.Broken("an interrupted one has changed %s from %s to %s", s, was, now)
	}
	if !now.IsData() && was.IsData() && !a.isSource(now) && !c.Disturbed && !a.waived {
		return UndoRule.Broken("a restore has failed by itself, and %s has lost %s", s, was)
	}
	return nil
}

func (l *Ledger) judgeRestored(s Store, now Value, a *attempt, r Restore) error {
	if l.isChoiceFor(s, r) {
		delete(l.lost, s)
	}
	if last := l.archive.find(l.archive.find(r.Source).databaseLost); s == Database && last.listed {
		l.lost[s] = last.ID
	}
	if want := l.undo.values[s]; r.IsUndo && len(want) > 0 && !slices.Contains(want, now) {
		return UndoRule.Broken("%s has %s instead of %s", s, now, want)
	}
	if last := l.held[s]; r.LastSnapshot && last.IsData() && now != last {
		return ComebackRule.Broken("%s has %s instead of %s", s, now, last)
	}
	want := l.archive.find(r.Source).values[s]
	if r.Partial && want.poisoned() {
		want = ""
	}
	switch {
	case r.OnlyEtcd, r.OnlyMissing && r.Asked == "" && now == l.retained(s):
		return nil
	case r.OnlyMissing && l.held[s].IsData():
		want = l.held[s]
	case r.Continued && a.written != "" && a.arrived:
		want = a.written
	case r.OnlyMissing && l.held[s] != Removed:
		return nil
	case want == "" && r.OnlyMissing && r.Asked == "" && !now.IsData() && l.archive.lastWith(s) != "":
		return RestoreRule.Broken("%s is %s, although a point has its data", s, now)
	case want == "" && s == Database && l.held[s].IsData():
		want = l.held[s]
	case want == "", want == Closed:
		return nil
	}
	if now != want {
		return RestoreRule.Broken("%s has %s instead of %s", s, now, want)
	}
	return nil
}

// closeRestores wants the restores that bastide counts as ended to be done, or not begun.
func (l *Ledger) closeRestores(ended func(Store, *attempt) bool) error {
	var done, notBegun []Store
	for s, a := range l.open {
		if !ended(s, a) {
			continue
		}
		delete(l.open, s)
		value := l.last.Values[s]
		old := slices.Contains(a.before, value) || (!value.IsData() && !a.before[0].IsData())
		switch {
		case value == a.written, old && a.isSource(value):
		case !old && (value == Closed || !a.isSource(value)):
			return HealthRule.Broken("a restore counts as ended, and has left %s %s", s, value)
		case !old:
			delete(l.lost, s)
			if a.whole {
				done = append(done, s)
			}
		case a.whole && !slices.Contains(a.sources, ""):
			notBegun = append(notBegun, s)
		}
	}
	if slices.Contains(done, Etcd) && len(notBegun) > 0 {
		return HealthRule.Broken("a restore counts as ended, and has replaced %s, but not %s", done, notBegun)
	}
	return nil
}

// Restorable says that nothing is in the way of a point's restore.
func (l *Ledger) Restorable(id string) bool {
	p := listed(l.last.Points, id)
	loads := l.archive.loads(id) && !l.held[Database].poisoned()
	return !l.Restoring() && loads && p.Whole && p.fits(l.archive.currentFile())
}
