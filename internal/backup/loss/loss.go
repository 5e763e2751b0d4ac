// Package loss decides which data is lost, and still wanted.
//
// [Find] is that decision, and makes no call. status, plan and up print its result through package lossreport, and a
// [Guard] keeps pruning away from the last backups of such data.
package loss

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

const (
	// BackupAnnotation leaves a claim out of points if it is "false".
	BackupAnnotation = "bastide/backup"
	// RestoringMark is the annotation of a namespace until its restore is finished.
	RestoringMark = "bastide/restoring"
	// OptedOut is the reason that a point stores for such a claim, so it never changes.
	OptedOut = "it has the annotation " + BackupAnnotation + "=false"
)

// Subject is a claim or, without a namespace, a managed database.
type Subject struct{ Namespace, Name string }

// IsDatabase is false for a claim.
func (s Subject) IsDatabase() bool { return s.Namespace == "" }

func (s Subject) String() string {
	if s.IsDatabase() {
		return "the database " + s.Name
	}
	return "the claim " + s.Namespace + "/" + s.Name
}

// letGoKey is the annotation that gives up the subject's data until the point that it names. It is on kube-system,
// because the claim and its namespace may be gone.
func (s Subject) letGoKey() string { return s.annotation("let-go") }

// annotation returns the key of a note about the subject.
func (s Subject) annotation(topic string) string {
	prefix := strings.TrimPrefix(s.Namespace+"."+topic+".bastide/", ".")
	if len(validation.IsQualifiedName(prefix+s.Name)) > 0 {
		return fmt.Sprintf("%s%.8x", prefix, sha256.Sum256([]byte(s.Name)))
	}
	return prefix + s.Name
}

// Claim is a claim that exists.
type Claim struct {
	Volume   string    // its PersistentVolume; empty if it has none
	VolumeID string    // at Scaleway
	Since    time.Time // when that PersistentVolume was created
	Dead     bool      // the volume is deleted, or in a lost zone
	Denied   error     // the API key is not allowed to read the volume, so it might be dead
	Filled   bool      // it has a data source
	OptedOut bool

	Sources []Subject // the claims of other instances, from which its operator clones it
}

// Present is the estate as it is now.
type Present struct {
	Claims    map[Subject]Claim
	Wants     func(Subject) bool // a workload or the file wants this claim
	Paused    func(Subject) bool // a StatefulSet without replicas would; optional
	Databases map[string]bool    // those of the file, and whether they exist
	Emptied   map[string]string  // see store.EmptyDatabases
	LetGo     map[string]string  // the annotations of kube-system
	Restored  Restores
	// Created has the volumes that still exist, by the name of their PersistentVolume and by their ID at Scaleway.
	Created map[string]time.Time
}

// Kind says how data was lost.
type Kind int

// The kinds of loss.
const (
	Gone  Kind = iota // the claim or database does not exist
	Empty             // it was created again without its data
	Dead              // the claim's volume is deleted, or in a lost zone
)

// Life is one volume of a claim, or a database between two losses.
type Life struct {
	Volume string        // the PersistentVolume
	Points []store.Point // that record it, the newest first
}

// Loss is wanted data that only backups have.
type Loss struct {
	unchecked error // why it is only assumed; see FindProtected

	Subject
	Kind Kind
	// Lives are those that were lost, the newest first. Each but the last began empty.
	Lives []Life
}

// Original is the life that was lost first.
func (l Loss) Original() Life { return l.Lives[len(l.Lives)-1] }

// VolumeID returns the volume at Scaleway that was lost first; empty for a database.
func (l Loss) VolumeID() string { return l.volumeIn(l.Original().Points[0]).VolumeID }

// LetGo is the command that ends the loss without a restore.
func (l Loss) LetGo() advice.Command {
	return advice.Kubectl("annotate", "--overwrite", "namespace", "kube-system", l.letGoKey()+"="+l.Lives[0].Points[0].ID)
}

// Succeeds says that a claim's PersistentVolume does not descend from an earlier one. The restore of a point keeps its
// name. Other restores name it by a hash, whereas the storage driver takes the claim's random UID.
func Succeeds(volume, earlier string) bool {
	id, err := uuid.Parse(strings.TrimPrefix(volume, "pvc-"))
	const hashed = 5
	return volume != earlier && (err != nil || id.Version() != hashed)
}

// Find compares the records of points and copies with the present.
func Find(records []store.Point, now Present) (all []Loss) {
	records = slices.DeleteFunc(slices.Clone(records), func(p store.Point) bool { return p.Unfinished })
	slices.SortStableFunc(records, func(a, b store.Point) int { return b.Taken.Compare(a.Taken) })
	for _, s := range subjectsOf(records...) {
		kept := after(records, now.LetGo[s.letGoKey()])
		decide := now.claim
		if s.IsDatabase() {
			decide = now.database
		}
		if l := decide(s, kept); len(l.Lives) > 0 {
			all = append(all, l)
		}
	}
	return all
}

// after are the records that are newer than a point; all if that is no ID.
func after(records []store.Point, id string) []store.Point {
	last, _ := time.Parse(time.RFC3339, id)
	return slices.DeleteFunc(slices.Clone(records), func(p store.Point) bool { return !p.Taken.After(last) })
}

func subjectsOf(records ...store.Point) (all []Subject) {
	for _, p := range records {
		for _, v := range p.Volumes {
			all = append(all, Subject{v.Namespace, v.Claim})
		}
		for _, db := range p.Databases {
			all = append(all, Subject{Name: db.Name})
		}
	}
	slices.SortFunc(all, func(a, b Subject) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(all)
}

// volumeIn is empty if the point has no volume of the subject.
func (s Subject) volumeIn(p store.Point) (none store.PointVolume) {
	for _, v := range p.Volumes {
		if v.Claim == s.Name && v.Namespace == s.Namespace {
			return v
		}
	}
	return none
}

func (now Present) database(s Subject, records []store.Point) Loss {
	l := Loss{Subject: s}
	exists, wanted := now.Databases[s.Name]
	if !wanted {
		return l
	}
	records = slices.DeleteFunc(records, func(p store.Point) bool { return p.Database(s.Name).Name == "" })
	since := after(records, now.Emptied[s.Name])
	if exists {
		l.Kind = Empty
	} else if len(since) > 0 {
		l.Lives = []Life{{Points: since}}
	}
	if before := records[len(since):]; len(before) > 0 {
		l.Lives = append(l.Lives, Life{Points: before})
	}
	return l
}

func (now Present) claim(s Subject, records []store.Point) Loss {
	l := Loss{Subject: s}
	c, exists := now.Claims[s]
	lives := now.livesOf(s, records)
	own := slices.IndexFunc(lives, func(life Life) bool {
		return life.Volume == c.Volume || s.volumeIn(life.Points[0]).VolumeID == c.VolumeID
	})
	switch {
	case c.OptedOut:
	case c.Dead && own >= 0:
		l.Kind = Dead
		l.Lives = append([]Life{lives[own]}, c.predecessors(lives[own+1:])...)
	case c.Dead:
		l.Kind = Dead
		l.Lives = unrestored(lives)
	case !now.Wants(s), now.cloned(s, lives[own+1:], records):
	case exists:
		l.Kind = Empty
		l.Lives = c.predecessors(lives[own+1:])
	default:
		l.Lives = unrestored(lives)
	}
	return l
}

// livesOf orders the volumes of a claim by their first points, the newest first. It drops one that the restore of a
// point has left for an earlier one.
func (now Present) livesOf(s Subject, records []store.Point) (lives []Life) {
	optedOut := store.LeftOut{Namespace: s.Namespace, Claim: s.Name, Why: OptedOut}
	for _, p := range slices.Backward(records) {
		volume := s.volumeIn(p).Volume
		i := slices.IndexFunc(lives, func(life Life) bool { return life.Volume == volume })
		switch {
		case slices.Contains(p.LeftOut, optedOut):
			lives = nil
		case i >= 0:
			lives = lives[i:]
			lives[0].Points = slices.Insert(lives[0].Points, 0, p)
		case volume != "":
			// It may be back, after its first points were pruned.
			if created := now.creationOf(s, s.volumeIn(p), records); !created.IsZero() {
				lives = begunBefore(lives, created)
			}
			lives = slices.Insert(lives, 0, Life{volume, []store.Point{p}})
		}
	}
	return lives
}

// creationOf returns when a volume was created, or zero. The points of older builds do not record that, but the volume
// may still exist.
func (now Present) creationOf(s Subject, volume store.PointVolume, records []store.Point) time.Time {
	for _, p := range records {
		if v := s.volumeIn(p); v.Volume == volume.Volume && !v.Created.IsZero() {
			return v.Created
		}
	}
	return cmp.Or(now.Created[volume.Volume], now.Created[volume.VolumeID])
}

// clockSkew is how far the clock that dates points may be ahead of the cluster's.
const clockSkew = time.Minute

// begunBefore returns the lives that a point had recorded when some volume was created.
func begunBefore(lives []Life, created time.Time) []Life {
	return slices.DeleteFunc(slices.Clone(lives), func(life Life) bool {
		return life.Points[len(life.Points)-1].Taken.After(created.Add(clockSkew))
	})
}

// predecessors are those of some lives whose data the claim has not got. A life that began after its volume was left by
// a restore, and does not count.
func (c Claim) predecessors(lives []Life) []Life {
	if c.Volume != "" {
		lives = begunBefore(lives, c.Since)
	}
	if c.Filled || len(lives) == 0 || !Succeeds(c.Volume, lives[0].Volume) {
		return nil
	}
	return unrestored(lives)
}

// unrestored are the lives back to the newest that a restore has begun.
func unrestored(lives []Life) []Life {
	for i := 1; i < len(lives); i++ {
		if !Succeeds(lives[i-1].Volume, lives[i].Volume) {
			return lives[:i]
		}
	}
	return lives
}
