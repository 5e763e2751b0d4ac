// Package ledger notes what was written to each store of an estate, and judges each step of a history by the promises
// of the manual. It imports nothing of the product, so that no mistake can hide in both.
package ledger

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Store is a place for data.
type Store string

// The stores of the estate.
const (
	Etcd     Store = "etcd" // a ConfigMap
	VolumeA  Store = "a"
	VolumeB  Store = "b"
	Queue    Store = "q" // a claim that the StatefulSet of an add-on owns; only some files have it
	Database Store = "db"
)

// Stores are all of them.
var Stores = []Store{Etcd, VolumeA, VolumeB, Queue, Database}

// Value is what an application reads from a store. No two writes have the same.
type Value string

// The values that nobody has written.
const (
	Empty   Value = "(empty)"
	Gone    Value = "(gone)"    // the volume, claim or database does not exist
	Removed Value = "(removed)" // together with its application
	Closed  Value = "(closed)"  // it cannot be read now
)

// Poison ends a value of the database whose dump does not load.
const Poison = "!"

// IsData says that somebody wrote it.
func (v Value) IsData() bool { return v != "" && v[0] != '(' }

func (v Value) poisoned() bool { return strings.HasSuffix(string(v), Poison) }

// Values has one for each store.
type Values map[Store]Value

// Reading is the estate after a step.
type Reading struct {
	Now     time.Time
	Values  Values
	Serving bool    // the workers run, so applications can write
	Points  []Point // the oldest first, without unfinished ones
	Copies  []Point

	Clock    time.Time        // that of the commands, which a wait on a cluster does not advance
	Holdings []Holding        // all data in the region
	Volumes  map[Store]string // the ID of each claim's volume

	VolumeNames map[string]string // the PersistentVolume of each volume, by its ID
	Stopped     map[Store]bool    // its StatefulSet has no replicas

	Instance string           // the ID of the application's database instance, if the world knows it
	ByHand   map[string]Value // the other instances with data, and the copies of servers and disks
}

// Command is a run of bastide.
type Command struct {
	Name      string // such as status, restore or backup create
	Exit      int    // -1 after a kill
	Disturbed bool   // by a kill or by refused calls
	Restore   Restore
	File      File
	Question  Question

	NamesRestore bool // status has named an unfinished one
	Outdated     bool // a pod has said that its settings are old
}

func (c Command) refused() bool { return c.Exit == 3 || c.Exit == 4 }

// Rule names a promise.
type Rule string

// The promises.
const (
	KeptRule      Rule = "data still exists after a command, unless its question named it"
	CopyRule      Rule = "no command deletes or changes a copy"
	DeletedRule   Rule = "a deleted claim's volume waits, and comes back with its last write"
	TableRule     Rule = "the table of a question comes true"
	NewestRule    Rule = "the advice ends with the newest good data"
	AbandonedRule Rule = "no advice brings back data that a restore has abandoned"
	SkippedRule   Rule = "a restore names the newer kept volume that it skips"
	RescueRule    Rule = "a rescue starts etcd, and leaves each claim its data"
	ResumeRule    Rule = "a resume command continues its restore, and starts no other"
	EndingRule    Rule = "every ending of a restore survives a rescue"
	OutputRule    Rule = "the search understands each table row and printed command"
	RestoreRule   Rule = "a restore gives its stores the source's values"
	ChangeRule    Rule = "nothing else changes data"
	UndoRule      Rule = "the undo brings back what a restore replaced"
	PointRule     Rule = "each promised point exists and restores"
	HealthRule    Rule = "healthy means that nothing is unfinished or missing"
	AdviceRule    Rule = "the advice leads to health"
	ServingRule   Rule = "after the advice, workloads are ready and Services have their load balancers"
	KeyRule       Rule = "after the advice, the cluster has no deleted API key"
	ComebackRule  Rule = "the last snapshot of a destroy brings back the last writes"
	WriterRule    Rule = "a volume moves to a second node only when the server of the first one has stopped"
	PodRule       Rule = "a pod makes changes with today's settings, and with no others"
	DiskRule      Rule = "no command or repair deletes a disk with local data without the user's consent"
	LossRule      Rule = "until a loss of local data is accepted, no pod runs on another disk, and status fails"
)

// Violation is a broken promise.
type Violation struct {
	Rule Rule
	What string
}

func (v *Violation) Error() string { return string(v.Rule) + ", but " + v.What }

// Broken returns a Violation.
func (r Rule) Broken(format string, args ...any) error {
	return &Violation{r, fmt.Sprintf(format, args...)}
}

// Ledger follows one estate.
type Ledger struct {
	archive archive
	last    Reading
	held    Values             // the last value of each store that was not Closed
	lost    map[Store]string   // after an accident, the last point with the store's data
	open    map[Store]*attempt // unfinished restores
	undo    undo               // of the last restore
	course  course
	lineage lineage
	past    []Reading
	deleted map[string]*deletion // by the ID of the volume

	restoredVolumes map[Store]string // the ID of the last volume that a restore has given to a claim

	handedOver Value // of the copy that the user has chosen, until the database has data again

	destroyed bool // and no cluster has answered since
}

// New begins with an estate that has no point.
func New(applied File, first Reading) *Ledger {
	return &Ledger{archive: archive{files: []File{applied}}, last: first, held: maps.Clone(first.Values),
		lost: map[Store]string{}, open: map[Store]*attempt{}, past: []Reading{first}, deleted: map[string]*deletion{},
		lineage: lineage{parents: map[Value]Value{}, losses: map[Store]loss{}}, restoredVolumes: map[Store]string{},
		course: course{replaced: map[Store]bool{}}}
}

// Restoring says that a restore may be unfinished.
func (l *Ledger) Restoring() bool { return len(l.open) > 0 }

// Last is the newest reading.
func (l *Ledger) Last() Reading { return l.last }

// InUse says that applications write to a store now. They leave an empty one alone while its data may come back.
func (l *Ledger) InUse(s Store) bool {
	value := l.last.Values[s]
	runs := l.last.Serving && !l.last.Stopped[s]
	return runs && (value.IsData() || (value == Empty && l.lost[s] == "" && l.open[s] == nil))
}

// Happened judges a step in which bastide did nothing. Applications or accidents have changed the given stores.
func (l *Ledger) Happened(now Reading, changed ...Store) error {
	err := l.judgeKept(now, changed)
	for _, s := range Stores {
		value := now.Values[s]
		if !slices.Contains(changed, s) {
			err = errors.Join(err, l.judgeUnchanged(s, value, Command{}))
			continue
		}
		l.lineage.note(s, l.last, value)
		if a := l.open[s]; a != nil {
			a.arrived = a.arrived || a.isSource(l.held[s])
			a.written = value
		}
		if (l.held[s].IsData() || l.held[s] == Removed) && (value == Gone || value == Empty) {
			l.lost[s] = l.archive.lastWith(s)
		}
	}
	l.take(now)
	return err
}

// Ran judges a command.
func (l *Ledger) Ran(c Command, now Reading) error {
	if c.refused() { // then nothing may go
		c.Question = Question{}
	}
	l.giveUp(c)
	skipped := l.judgeSkipped(c, now) // before judgeNewest forgets the losses
	faults := []error{l.judgeResume(c, now), l.judgeKept(now, c.Question.Deletes), l.judgeTable(c, now),
		l.judgeNewest(c, now), skipped, l.judgeRescue(c, now), l.judgeBackup(c, now), l.notePoints(now), l.noteFile(c),
		l.judgeByHand(now)}
	l.noteCourse(c, now)
	l.noteSeenNeeds(c)
	l.destroyed = l.destroyed || (c.Name == "destroy" && !c.refused())
	restoring := c.Restore.Stores
	if len(restoring) > 0 {
		faults = append(faults, l.judgeFailure(c))
	}
	if c.refused() && !c.Restore.Rescue { // a refused rescue leaves etcd down, and RescueRule judges that
		restoring = nil
	} else if c.Restore.Continued && l.open[Etcd] != nil { // a restore of its own may have finished a store since
		restoring = slices.DeleteFunc(slices.Clone(restoring), func(s Store) bool { return l.open[s] == nil })
		c.Restore.Stores = restoring
	}
	for _, s := range Stores {
		if !slices.Contains(restoring, s) {
			faults = append(faults, l.judgeUnchanged(s, now.Values[s], c))
			l.noteRemoval(s, now.Values[s])
		}
	}
	if len(restoring) > 0 {
		faults = append(faults, l.judgeRestore(c, now))
	}
	copies := l.last.Copies
	l.take(now)
	return errors.Join(append(faults, l.judgeHealth(c), l.judgePoints(), l.judgeCopies(copies), l.judgeSchedule(c))...)
}

func (l *Ledger) take(now Reading) {
	l.followDeleted(now)
	if now.Values[Database].IsData() {
		l.handedOver = ""
	}
	l.last = now
	l.past = append(l.past, now)
	l.destroyed = l.destroyed && now.Values[Etcd] == Closed
	for s, value := range now.Values {
		if value != Closed {
			l.held[s] = value
		}
		if value.IsData() {
			delete(l.lineage.losses, s)
		}
		if value.IsData() || value == Removed {
			delete(l.lost, s)
		}
	}
}

func (l *Ledger) judgeUnchanged(s Store, now Value, c Command) error {
	was := l.held[s]
	switch {
	case now == was, l.open[s] != nil && l.open[s].mayGoOn(was, now):
	case !was.IsData() && !now.IsData() && !c.refused(): // up creates what is missing
	case now == Removed && slices.Contains(c.Question.Removes, s): // KeptRule follows its volume
	case !now.IsData() && slices.Contains(c.Question.Deletes, s):
	case s == Database && now == l.handedOver:
	case now == Closed && l.destroyed && s != Database:
	case now == Closed && l.last.Values[s] == Closed:
	case now == Closed && s == Database && c.Name == "up" && c.Disturbed: // in the middle of an upgrade
	default:
		return ChangeRule.Broken("%s had %s, and has %s", s, was, now)
	}
	return nil
}

// judgeHealth also ends the restores that status no longer names, or that up has ended.
func (l *Ledger) judgeHealth(c Command) error {
	if c.Name == "up" && c.Exit == 0 {
		return l.closeRestores(func(s Store, a *attempt) bool { return a.whole && s != Database })
	}
	if c.Name != "status" || c.Disturbed {
		return nil
	}
	if c.NamesRestore {
		for _, a := range l.open {
			a.unrecorded = false
		}
	} else {
		// A rescue without an entry has changed nothing. It stays open, and status has to fail while etcd is down.
		ended := func(_ Store, a *attempt) bool { return !a.unrecorded || l.last.Values[Etcd] != Closed }
		if err := l.closeRestores(ended); err != nil {
			return err
		}
	}
	if c.Exit != 0 {
		return nil
	}
	for _, s := range Stores {
		missed := l.archive.loads(l.lost[s]) && !l.last.Stopped[s]
		if value := l.last.Values[s]; value == Gone || value == Closed || missed {
			return HealthRule.Broken("%s is %s", s, value)
		}
	}
	if !l.last.Serving {
		return HealthRule.Broken("the workers are off")
	}
	return nil
}
