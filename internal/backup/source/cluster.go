package source

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Cluster chooses the backup for a restore of everything. The parts that the user does without are among its LeftOut.
// A local database stays in it, because the trial of its dump decides. begun says that an earlier run has stopped the
// workers; its failed load may have cost that dump.
func (c Catalog) Cluster(r Request, begun bool) (Backup, error) {
	place := r.place()
	b, _ := c.find(r, func(b Backup) bool { return b.in(place) })
	if place == Copied && !r.Partial && b.partial() { // a script counts on the newest copy of a whole point
		if whole, found := c.find(r, func(b Backup) bool { return b.in(place) && !b.partial() }); found && !r.named() {
			whole.Skipped = b.ID
			b = whole
		}
	}
	do := c.alternative(r, b, nil, Backup.whole)
	if !b.in(place) {
		return b, c.missing(r, do)
	}
	if restored := c.restoredInstead(b); restored != "" && !r.named() && r.Before.IsZero() {
		return b, c.refuseAbandoned(r, b, restored)
	}
	rest, lost := b.rest(place)
	lostVolume := len(rest.Volumes) < len(b.Volumes)
	if b.hasEtcd(place) && (len(lost) == 0 || r.Partial || (begun && !lostVolume && place == Local)) {
		return rest, nil
	}
	if b.hasEtcd(place) {
		do = do.And(advice.Say("or add --partial, which leaves unchanged whatever it does not include"))
	}
	if place == Copied {
		return b, outcome.Refuse("the copy of the restore point "+b.ID+" cannot be used",
			cmp.Or(b.Copy.Damaged, "it lacks "+strings.Join(lost, ", ")), do)
	}
	found := b.local.Problem()
	return b, outcome.Refuse(notRestored+", because "+found.What, found.Why, b.local.Repair().Or(do))
}

// restoredInstead returns the older point to which the last restore has gone back, if that has abandoned a backup.
func (c Catalog) restoredInstead(b Backup) (id string) {
	all := c.backups()
	last := slices.IndexFunc(all, Backup.undo)
	if last >= 0 && all[last].Undoes.Point < b.ID && b.ID <= all[last].ID { // IDs sort by time
		return all[last].Undoes.Point
	}
	return ""
}

// refuseAbandoned lets the user choose between the latest backup, and the older point that they have preferred before.
func (c Catalog) refuseAbandoned(r Request, latest Backup, restored string) error {
	older := c.Until(restored).alternative(r, Backup{ID: restored}, nil, Backup.whole)
	newer := command(nil, latest.ID, r.place(), r.Rebuild)

	return outcome.Refuse(notRestored,
		"the latest restore point, "+latest.ID+", may contain the damage, because a restore has gone back to "+restored,
		older.And(advice.Sayf("to use the latest one anyway, run `%s`", newer)))
}

func (b Backup) partial() bool {
	return slices.ContainsFunc(b.LeftOut, func(l store.LeftOut) bool { return l.Failed })
}

func (b Backup) whole(place State) bool {
	_, lost := b.rest(place)
	return b.hasEtcd(place) && len(lost) == 0
}

// rest is what a place has of the backup. lost names all that it should have too.
func (b Backup) rest(place State) (rest Backup, lost []string) {
	rest = b
	rest.Volumes = nil
	rest.Databases = nil
	rest.LeftOut = slices.Clone(b.LeftOut)
	for _, v := range b.Volumes {
		if b.hasVolume(place, v) {
			rest.Volumes = append(rest.Volumes, v)
		} else {
			rest.LeftOut = append(rest.LeftOut,
				store.LeftOut{Namespace: v.Namespace, Claim: v.Claim, VolumeID: v.VolumeID, Failed: true, Why: b.whyNot(v)})
		}
	}
	for _, db := range b.Databases {
		switch {
		case b.hasDatabase(place, db):
			rest.Databases = append(rest.Databases, db)
		case place == Local:
			rest.Databases = append(rest.Databases, db)
			lost = append(lost, "the database "+db.Name)
		default:
			rest.LeftOut = append(rest.LeftOut, store.LeftOut{Database: db.Name, Failed: true, Why: "its dump is gone"})
		}
	}
	for _, l := range rest.LeftOut {
		if l.Failed {
			lost = append(lost, l.Name())
		}
	}
	rest.Copy.Point = rest.Point
	return rest, lost
}

// Beside is the command that restores the volumes and databases which a snapshot of etcd lacks, from the newest whole
// backup up to its time that no restore has gone back over. It is nil if there is none.
func (c Catalog) Beside(snapshot time.Time) advice.Command {
	r := Request{Before: snapshot}
	for _, b := range c.backups() {
		if c.restoredInstead(b) != "" {
			continue
		}

		for _, place := range []State{Local, Copied} {
			if r.allows(b) && b.whole(place) && len(b.Volumes)+len(b.Databases) > 0 {
				return command(nil, b.ID, place, "")
			}
		}
	}
	return nil
}

// Database chooses the backup for one database. It never takes the other place by itself, because a dump from the
// replica gives all tables to one owner.
func (c Catalog) Database(r Request, name string) (Backup, error) {
	place := r.place()
	has := func(b Backup, place State) bool {
		return b.Database(name).Name != "" && b.hasDatabase(place, b.Database(name))
	}
	records := c.Records()
	b, _ := c.find(r, func(b Backup) bool {
		return b.in(place) && b.Database(name).Name != "" && !r.After.Abandoned(loss.Subject{Name: name}, b.Point, records)
	})
	if has(b, place) {
		return b, nil
	}
	do := c.alternative(r, b, []string{"--database", name}, has)
	why := "the point " + b.ID + " has lost its dump, or that did not load"
	switch {
	case !b.in(place) && r.named():
		return b, c.missing(r, do)
	case !b.in(place) && r.Replica:
		why = "no copy in the replica contains it"
	case !b.in(place):
		why = "no restore point contains it; check its name and backup.postgres"
	case b.Damaged != "":
		why = "the point " + b.ID + " is broken: " + b.Damaged
		do = b.local.Repair().Or(do)
	case b.Database(name).Name == "":
		why = "the point " + b.ID + " lacks it"
	}
	return b, outcome.Refuse("the database "+name+" is not restored", why, do)
}

// Objects chooses the backup whose snapshot of etcd gives a namespace its objects, and says where that is.
func (c Catalog) Objects(r Request, namespace string) (id string, place State, err error) {
	b, found := c.find(r, func(b Backup) bool { return b.in(r.place()) })
	if !found {
		b, found = c.find(r, func(Backup) bool { return true })
	}
	if !found {
		return "", "", c.missing(r, c.alternative(r, b, []string{"--namespace", namespace}, Backup.hasEtcd))
	}
	if !b.hasEtcd(Local) && b.hasEtcd(Copied) {
		return b.ID, Copied, nil
	}
	return b.ID, r.place(), nil // the replica has snapshots of etcd also without a copy; the download checks it
}
