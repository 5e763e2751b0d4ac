// Package source chooses the data of every restore, and the point that gets a copy. It makes no call.
//
// A [Catalog] joins each restore point with its copy, and knows where each part can be had. A missing part blocks only
// what needs it. A point that a restore took has the state that the user wanted to leave, so it counts only by name.
package source

import (
	"cmp"
	"slices"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/moment"
	"bastide/internal/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// State says where a part can be had.
type State string

// The states of a part.
const (
	Local       State = "local"       // at Scaleway, in the estate's region
	Copied      State = "copied"      // in the replica
	Unreachable State = "unreachable" // in a lost zone, or perhaps in a replica that could not be read
	Gone        State = "gone"        // it should be there
	Absent      State = "absent"      // no backup was meant to have it
)

// Usable says that a restore can take the part.
func (s State) Usable() bool { return s == Local || s == Copied }

// Request is what the flags say about the data.
type Request struct {
	Point   string    // an ID; empty or moment.Latest for the newest
	Before  time.Time // the newest is no later than this; optional
	Replica bool
	Rebuild string // the copies are those in this folder of a lost estate
	Partial bool   // the user does without what is missing

	// After makes the choice skip the backups that these restores have gone back over. It is for lost data, if the user
	// names no backup.
	After loss.Restores
}

func (r Request) named() bool { return r.Point != "" && r.Point != moment.Latest }

// allows says whether a backup may be chosen without being named.
func (r Request) allows(b Backup) bool {
	return !b.undo() && !b.local.Invented() && (r.Before.IsZero() || !b.Taken.After(r.Before))
}

func (r Request) place() State {
	if r.Replica {
		return Copied
	}
	return Local
}

// Catalog is the backups of an estate.
type Catalog struct {
	Points    points.List
	Copies    []store.PointCopy
	LostZones []string
	// CopiesUnread says why the replica, which should have copies, could not be listed.
	CopiesUnread error
}

// Until returns the catalog without the backups that are newer than a point.
func (c Catalog) Until(id string) Catalog {
	c.Points = slices.DeleteFunc(slices.Clone(c.Points), func(p points.Point) bool { return p.ID > id })
	c.Copies = slices.DeleteFunc(slices.Clone(c.Copies), func(p store.PointCopy) bool { return p.ID > id })
	return c
}

// Backup is a restore point, its copy, or both.
type Backup struct {
	store.Point
	Copy    store.PointCopy // without an ID if there is none
	Skipped string          // a newer copy that was not chosen, because it is partial

	local     points.Point // likewise
	lostZones []string
}

func (b Backup) undo() bool { return b.Undoes.Point != "" }

// in says whether the backup is finished in a place, whatever it has lost since.
func (b Backup) in(place State) bool {
	return (place == Local && b.local.ID != "") || (place == Copied && b.Copy.ID != "")
}

// backups are the finished ones, the newest first.
func (c Catalog) backups() (all []Backup) {
	for _, p := range slices.Backward(c.Points) {
		if !p.Unfinished {
			all = append(all, Backup{Point: p.Point, local: p, lostZones: c.LostZones})
		}
	}
	for _, copied := range c.Copies {
		if copied.Unfinished {
			continue
		}
		i := slices.IndexFunc(all, func(b Backup) bool { return b.ID == copied.ID })
		if i < 0 {
			if i = slices.IndexFunc(all, func(b Backup) bool { return b.Taken.Before(copied.Taken) }); i < 0 {
				i = len(all)
			}
			all = slices.Insert(all, i, Backup{Point: copied.Point})
		}
		all[i].Copy = copied
		if all[i].Damaged != "" && copied.HasRecord() {
			all[i].Point = copied.Point
			all[i].Damaged = "" // each part speaks for itself
		}
	}
	return all
}

// hasLocally is false for the parts of a record that is not believed.
func (b Backup) hasLocally(id string) bool { return b.local.Damaged == "" && b.local.Has(id) }

func (b Backup) hasEtcd(place State) bool {
	return (place == Local && b.local.HasEtcd()) || (place == Copied && b.Copy.Has(store.EtcdPart))
}

func (b Backup) hasVolume(place State, v store.PointVolume) bool {
	return (place == Local && b.hasLocally(v.SnapshotID) && !slices.Contains(b.lostZones, v.Zone)) ||
		(place == Copied && b.Copy.Has(store.VolumePart(v)))
}

func (b Backup) hasDatabase(place State, db store.PointDatabase) bool {
	return (place == Local && b.hasLocally(db.BackupID)) || (place == Copied && b.Copy.Has(store.DatabasePart(db.Name)))
}

// find returns the named backup, or the newest that the request allows and that fits.
func (c Catalog) find(r Request, fits func(Backup) bool) (none Backup, found bool) {
	for _, b := range c.backups() {
		if (r.named() && b.ID == r.Point) || (!r.named() && r.allows(b) && fits(b)) {
			return b, true
		}
	}
	return none, false
}

// Latest is the local point that --point latest means.
func (c Catalog) Latest() (points.Point, bool) {
	b, found := c.find(Request{}, func(b Backup) bool { return b.in(Local) })
	return b.local, found
}

// IsUndo says whether a restore took the backup with this ID.
func (c Catalog) IsUndo(id string) bool {
	return slices.ContainsFunc(c.backups(), func(b Backup) bool { return b.ID == id && b.undo() })
}

const notRestored = "nothing was restored"

// missing refuses a request for which the asked place has no backup.
func (c Catalog) missing(r Request, do advice.Advice) error {
	var ids []string
	for _, b := range c.backups() {
		if b.in(r.place()) {
			ids = append(ids, b.ID)
		}
	}
	what := "restore point"
	if r.Replica {
		what = "copy"
	}
	if r.named() {
		return outcome.Refuse("there is no "+what+" "+r.Point, "no finished one has this ID"+moment.Suggest(r.Point, ids), do)
	}
	why := "none is finished, apart from those that undo a restore"
	if !r.Before.IsZero() {
		why = "none is from before " + outcome.Time(r.Before) + ", apart from those that undo a restore"
	}
	return outcome.Refuse("there is no latest "+what, why, do)
}

// alternative advises the same backup in the other place, or else the newest earlier one that serves. scope has the
// flags that say what is restored.
func (c Catalog) alternative(r Request, failed Backup, scope []string, serves func(Backup, State) bool) advice.Advice {
	r.Before = cmp.Or(failed.Taken, r.Before)
	for _, b := range c.backups() {
		if b.ID != failed.ID && (!r.allows(b) || (r.named() && failed.ID == "")) {
			continue
		}
		for _, place := range []State{r.place(), Local, Copied} {
			if serves(b, place) {
				return advice.Sayf("for the data of %s, run `%s`", b.ID, command(scope, b.ID, place, r.Rebuild))
			}
		}
	}
	switch {
	case r.Rebuild != "" && len(c.Copies) > 0: // backup list would read the new estate's folder
		return advice.Say("the newest copy in " + r.Rebuild + " is " + c.Copies[len(c.Copies)-1].ID +
			"; name a copy with --point")
	case r.Rebuild != "":
		return advice.Say("give --rebuild the name of the lost estate's bucket, which is a folder in the replica")
	case r.Replica || c.CopiesUnread != nil:
		return advice.Sayf("`%s` lists the off-site copies",
			advice.Bastide("backup", "list", advice.Env, "--from", "replica"))
	}
	return advice.Sayf("`%s` lists the restore points", advice.Bastide("backup", "list", advice.Env))
}

func command(scope []string, id string, place State, rebuild string) advice.Command {
	flags := []string{"--point", id}
	switch {
	case rebuild != "" && len(scope) == 0:
		flags = append(flags, "--rebuild", rebuild)
	case place == Copied:
		flags = append(flags, "--from", "replica")
	}
	return slices.Concat(advice.Bastide("restore", advice.Env), scope, flags)
}
