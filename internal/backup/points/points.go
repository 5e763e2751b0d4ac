// Package points takes, lists and deletes restore points: a snapshot of etcd with snapshots of the volumes in it.
//
// A point's record in the bucket says "unfinished" before its first part is created, and again before its first part
// is deleted. So the next run knows what a killed one has left. Parts without any record may be the only copy of
// somebody's data, and stay until the user deletes them. So do the parts of a record that is not believed.
package points

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup/retention"
	"bastide/internal/estate"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// State says what a point is good for. The values are in the JSON, so they never change.
type State string

// The states of a point.
const (
	Whole      State = "whole"
	Partial    State = "partial"    // the snapshot of a volume failed
	Broken     State = "broken"     // it has lost a part since
	Unfinished State = "unfinished" // a run is taking or deleting it, or was stopped at that

	Unreachable State = "unreachable" // it has a snapshot in a zone that was declared lost
)

// Point is a record, compared with the parts that exist.
type Point struct {
	store.Point
	State   State        `json:"state"`
	Why     string       `json:"why,omitempty"` // it is partial, broken or unreachable
	Monthly price.Amount `json:"month"`         // euros for its snapshots of volumes and backups of databases

	parts     []scaleway.Item
	originals []store.Version // of a broken point, which newer versions hide

	dumpsUnread error

	goodEtcd    bool
	etcdChanged bool // its snapshot of etcd is there, but not as it was proven
	unproven    bool // neither a proof nor a part shows that bastide wrote its record
	invented    bool // and it is too new to lack a proof
	emptied     bool // it has no proof, and all its parts are gone
}

// Window is the time within which all parts were taken, rounded up to seconds.
func (p Point) Window() time.Duration { return time.Duration((p.WindowMS+999)/1000) * time.Second }

// Size is that of its volumes, in bytes.
func (p Point) Size() (sum int64) {
	for _, v := range p.Volumes {
		sum += v.Size
	}
	return sum
}

// List is the points of an estate, the newest last by the store's clock.
type List []Point

const noRecord = "the estate's bucket has no record of it"

// Compare finds the state of each point. The parts in lost zones are not listed.
func Compare(records []store.Point, etcd []store.Snapshot, parts []scaleway.Item, lostZones []string) List {
	byID := map[string]*Point{}
	for _, r := range records {
		byID[r.ID] = &Point{Point: r}
	}
	at := func(taken time.Time) *Point {
		id := taken.Format(time.RFC3339)
		if byID[id] == nil {
			byID[id] = &Point{Point: store.Point{ID: id, Taken: taken, Written: taken,
				Damaged: noRecord}}
		}
		return byID[id]
	}
	good := map[string]bool{}
	for _, s := range etcd {
		if s.OfPoint() {
			p := at(s.Taken)
			replaced := p.Sealed && p.EtcdETag != "" && p.EtcdETag != s.ETag
			p.etcdChanged = replaced || !s.Good()
			good[p.ID] = !p.etcdChanged
		}
	}
	for _, it := range parts {
		p := at(it.Point())
		p.parts = append(p.parts, it)
		p.Monthly += price.Monthly(it.Spec)
	}
	all := List{}
	w := newWitness(records, parts, lostZones)
	for _, p := range byID {
		w.hear(p)
		p.goodEtcd = good[p.ID]
		p.State, p.Why = p.judge(good[p.ID], lostZones)
		p.Volumes = append([]store.PointVolume{}, p.Volumes...) // never null in JSON
		all = append(all, *p)
	}
	slices.SortFunc(all, func(a, b Point) int { return cmp.Or(a.Written.Compare(b.Written), a.Taken.Compare(b.Taken)) })
	return all
}

// HasEtcd says that the record is believed, and that its snapshot of etcd is as it was proven.
func (p Point) HasEtcd() bool { return p.goodEtcd && p.Damaged == "" }

// Invented says that bastide did not write the record.
func (p Point) Invented() bool { return p.invented }

// Has says that a snapshot or backup of the point is ready.
func (p Point) Has(id string) bool {
	return slices.ContainsFunc(p.parts, func(it scaleway.Item) bool { return it.CloudID == id && it.Settled })
}

const lostSnapshots = "Scaleway no longer has a usable snapshot of "

func (p Point) judge(hasEtcd bool, lostZones []string) (State, string) {
	var lost, unread, failed []string
	for _, v := range p.Volumes {
		if slices.Contains(lostZones, v.Zone) {
			unread = append(unread, v.Namespace+"/"+v.Claim)
		} else if !p.Has(v.SnapshotID) {
			lost = append(lost, v.Namespace+"/"+v.Claim)
		}
	}
	for _, db := range p.Databases {
		if p.dumpsUnread == nil && !p.Has(db.BackupID) {
			lost = append(lost, "the database "+db.Name)
		}
	}
	for _, l := range p.LeftOut {
		if l.Failed {
			failed = append(failed, l.Name()+" ("+l.Why+")")
		}
	}
	switch {
	case p.Unfinished:
		return Unfinished, ""
	case p.Damaged != "":
		return Broken, p.Damaged
	case !hasEtcd:
		return Broken, "its etcd snapshot is gone or damaged"
	case len(lost) > 0:
		return Broken, lostSnapshots + strings.Join(lost, ", ")
	case len(unread) > 0:
		return Unreachable, "a zone that was declared lost has its snapshot of " + strings.Join(unread, ", ")
	case len(failed) > 0:
		return Partial, "it lacks " + strings.Join(failed, ", ")
	}
	return Whole, ""
}

// In are the points that have one of some states.
func (l List) In(states ...State) List {
	return slices.DeleteFunc(slices.Clone(l), func(p Point) bool { return !slices.Contains(states, p.State) })
}

// Newest is the last point that is whole or partial.
func (l List) Newest() (Point, bool) {
	usable := l.In(Whole, Partial)
	if len(usable) == 0 {
		return Point{}, false
	}
	return usable[len(usable)-1], true
}

// retryAfter is when a partial point gets its one early successor.
const retryAfter = time.Hour

// Due says that the schedule asks for a new point.
func (l List) Due(now time.Time, every time.Duration) bool {
	usable := l.regular()
	n := len(usable)
	if n == 0 {
		return true
	}
	last := usable[n-1]
	if last.State == Partial && (n == 1 || usable[n-2].State == Whole) {
		every = retryAfter
	}
	// The margin keeps a daily cron job from missing every other day by some seconds.
	return now.Sub(last.Written)+last.Window() >= every-every/50
}

// regular are the points that count for the schedule. An undo point does not, because it goes sooner than others.
func (l List) regular() List {
	return slices.DeleteFunc(l.proven().In(Whole, Partial), func(p Point) bool { return p.Undoes.Point != "" })
}

func (l List) proven() List {
	return slices.DeleteFunc(slices.Clone(l), func(p Point) bool { return p.unproven })
}

// judged are the points to which retention applies. Nobody knows what one is worth whose record or snapshot of etcd was
// changed, so it stays. So does an unreachable one: it may be newer than every copy, and its zone may return.
func (l List) judged() (judged []retention.Backup) {
	qualities := map[State]retention.Quality{Whole: retention.Whole, Partial: retention.Partial, Broken: retention.Broken}
	for _, p := range l.In(Whole, Partial, Broken) {
		if p.emptied || (p.Damaged == "" && !p.etcdChanged) {
			began := p.Written.Add(-p.Window()) // by the store's clock, as in Due
			judged = append(judged, retention.Backup{ID: p.ID, At: began, Quality: qualities[p.State],
				Undo: p.Undoes.Point != "", Volumes: p.emptied || len(p.Volumes) > 0, Databases: len(p.Databases) > 0})
		}
	}
	return judged
}

// Outdated are the points that may go, the newest first. Only a proven point pushes out another.
func (l List) Outdated(wanted estate.Retention) (old List) {
	goes := retention.Outdated(l.proven().judged(), wanted)
	for _, p := range l {
		if p.unproven {
			rivals := slices.DeleteFunc(slices.Clone(l), func(other Point) bool { return other.unproven && other.ID != p.ID })
			goes[p.ID] = retention.Outdated(rivals.judged(), wanted)[p.ID]
		}
	}
	regular := l.regular()
	if n := len(regular); n > 1 && regular[n-2].State == Partial && regular[n-1].State == Partial {
		delete(goes, regular[n-2].ID) // it tells Due that the retry is over
	}
	for _, p := range slices.Backward(l) {
		if goes[p.ID] {
			old = append(old, p)
		}
	}
	return old
}

// lastCopyIn names a claim whose volume a point has, and no later one; empty if there is none.
func (l List) lastCopyIn(p Point) string {
	later := map[string]bool{}
	for _, other := range l.In(Whole, Partial) {
		if other.Taken.After(p.Taken) {
			for _, v := range other.Volumes {
				later[v.VolumeID] = true
			}
		}
	}
	for _, v := range p.Volumes {
		if !later[v.VolumeID] { // a new, empty claim can have the same name
			return v.Namespace + "/" + v.Claim
		}
	}
	return ""
}

// next is the time in the ID of a new point. It follows those of the others, unless their clock was far ahead.
func (l List) next(now time.Time) time.Time {
	at := now.Truncate(time.Second)
	for _, p := range l {
		if !p.Taken.Before(at) && p.Taken.Sub(now) < time.Minute {
			at = p.Taken.Add(time.Second)
		}
	}
	return at
}
