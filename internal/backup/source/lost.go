package source

import (
	"slices"

	"bastide/internal/backup/loss"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Records are those of the finished points and copies that bastide wrote.
func (c Catalog) Records() (all []store.Point) {
	for _, b := range c.backups() {
		if !b.local.Invented() {
			all = append(all, b.Point)
		}
	}
	return all
}

// Cure is the backup that has lost data. It is empty if none is usable.
type Cure struct {
	Point string
	State State
	Undo  bool // it has the state that a restore replaced
}

// Origin names the backup in a sentence.
func (c Cure) Origin() string {
	return Claim{Backup: Backup{Point: store.Point{ID: c.Point}}, State: c.State}.Origin()
}

// Command restores from it. scope has the flags that say what is restored.
func (c Cure) Command(scope []string) advice.Command { return command(scope, c.Point, c.State, "") }

// Cure chooses the backup for one lost life. It returns an undo point only if no other has that data. now is the claim,
// if it exists.
func (c Catalog) Cure(s loss.Subject, life loss.Life, now loss.Claim, restored loss.LastRestore) (undo Cure) {
	of := store.PointVolume{Namespace: s.Namespace, Claim: s.Name, Volume: now.Volume, VolumeID: now.VolumeID}
	ofLife := func(b Backup) bool {
		return slices.ContainsFunc(life.Points, func(p store.Point) bool { return p.ID == b.ID })
	}
	d := c.Claim(Request{}, of)
	undone := life.Points[0].ID == restored.Point // then even an undo point has the newest good data
	if d.State.Usable() && ofLife(d.Backup) && !undone {
		return Cure{Point: d.Backup.ID, State: d.State}
	}
	for _, b := range c.backups() {
		switch state := b.stateOf(s, of); {
		case !ofLife(b) || !state.Usable():
		case !restored.IsUndo(b.Point):
			return Cure{Point: b.ID, State: state}
		case undo.Point == "":
			undo = Cure{Point: b.ID, State: state, Undo: true}
		}
	}
	if e := d.Earlier; e != nil && !s.IsDatabase() && !loss.Succeeds(life.Volume, e.Volume.Volume) {
		// A restore has begun that life, so the one before has its earlier data.
		return Cure{Point: e.Backup.ID, State: e.State, Undo: restored.IsUndo(e.Backup.Point)}
	}
	return undo
}

func (b Backup) stateOf(s loss.Subject, of store.PointVolume) State {
	if !s.IsDatabase() {
		d, _ := b.claim(Local, of)
		return d.State
	}
	for _, place := range []State{Local, Copied} {
		if b.hasDatabase(place, b.Database(s.Name)) {
			return place
		}
	}
	return Gone
}
