package source

import (
	"slices"

	"bastide/internal/backup/loss"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Claim is the data that a claim can get.
type Claim struct {
	Backup Backup // without an ID if none knows the claim
	Volume store.PointVolume
	State  State
	Why    string // it is not usable

	// Earlier is the newest usable data before that. It is set if this is not usable, or if the claim had another
	// volume then, so that this may be an empty successor.
	Earlier *Claim
}

// Command restores the claim's namespace with this data.
func (d Claim) Command() advice.Command {
	return command([]string{"--namespace", d.Volume.Namespace}, d.Backup.ID, d.State, "")
}

// Origin names the backup in a sentence.
func (d Claim) Origin() string {
	if d.State == Copied {
		return "the copy of the point " + d.Backup.ID
	}
	return "the point " + d.Backup.ID
}

// Lack says that the data cannot be had, and where earlier data is.
func (d Claim) Lack(why string) string {
	text := d.Origin() + " lacks the data of " + d.Volume.Claim + ": " + why
	if d.Backup.ID == "" {
		text = "there is no data of " + d.Volume.Claim + ": " + why
	}
	if d.Earlier != nil {
		text += "; --point " + d.Earlier.Backup.ID + " has data of it"
	}
	return text
}

func (b Backup) whyNot(v store.PointVolume) string {
	if slices.Contains(b.lostZones, v.Zone) {
		return "its snapshot is in the lost zone " + v.Zone
	}
	return "its snapshot was deleted"
}

// claim says what one backup has of a claim; false if it does not know it.
func (b Backup) claim(prefer State, of store.PointVolume) (Claim, bool) {
	d := Claim{Backup: b, Volume: of, State: Gone}
	if b.Damaged != "" {
		d.Why = "the point is damaged: " + b.Damaged
		return d, true
	}
	for _, l := range b.LeftOut {
		if l.Namespace == of.Namespace && l.Claim == of.Claim {
			d.Why = "the point leaves it out: " + l.Why
			if !l.Failed {
				d.State = Absent
			}
			return d, true
		}
	}
	i := slices.IndexFunc(b.Volumes, func(v store.PointVolume) bool {
		return v.Namespace == of.Namespace && v.Claim == of.Claim
	})
	if i < 0 {
		return d, false
	}
	d.Volume = b.Volumes[i]
	for _, d.State = range []State{prefer, Local, Copied} {
		if b.hasVolume(d.State, d.Volume) {
			return d, true
		}
	}
	d.State = Gone
	d.Why = b.whyNot(d.Volume)
	if slices.Contains(b.lostZones, d.Volume.Zone) {
		d.State = Unreachable
	}
	return d, true
}

// Claim chooses the data of one claim, in whichever place has it. of is the claim with the volume that it had last, if
// any. With Partial, earlier data stands in for what the newest backup has lost.
func (c Catalog) Claim(r Request, of store.PointVolume) Claim {
	history, undo := c.history(r, of)
	switch {
	case len(history) > 0:
	case undo != nil:
		return Claim{Volume: of, State: Gone, Why: "only an undo point contains it", Earlier: undo}
	case c.CopiesUnread != nil:
		return Claim{Volume: of, State: Unreachable,
			Why: "no local restore point contains it, and the off-site copies could not be read: " + c.CopiesUnread.Error()}
	default:
		return Claim{Volume: of, State: Absent, Why: "no restore point up to that time contains it"}
	}
	d := history[0]
	for _, earlier := range history[1:] {
		if earlier.State.Usable() && (!d.State.Usable() || loss.Succeeds(d.Volume.Volume, earlier.Volume.Volume)) {
			d.Earlier = &earlier
			break
		}
	}
	if lost := d.State == Gone || d.State == Unreachable; lost && d.Earlier != nil && r.Partial && !r.named() {
		return *d.Earlier
	}
	return d
}

// history lists what the backups know of a claim, the newest first. It leaves out those that a restore has abandoned.
// undo is the newest usable data that it left out only because a restore took it.
func (c Catalog) history(r Request, of store.PointVolume) (history []Claim, undo *Claim) {
	all := c.current(r, loss.Subject{Namespace: of.Namespace, Name: of.Claim})
	next := "" // the backups up to this one are skipped
	if r.named() {
		next = r.Point
	}
	for _, b := range all {
		if b.ID != next && (next != "" || (!r.Before.IsZero() && b.Taken.After(r.Before))) {
			continue
		}
		d, knows := b.claim(r.place(), of)
		restored := b.ID == next
		chosen := (restored && (b.ID == r.Point || !b.undo())) || r.allows(b)
		next = ""
		switch {
		case !knows:
		case chosen:
			history = append(history, d)
		case undo == nil && d.State.Usable():
			undo = &d
		}
		abandons := !chosen && !restored && (!knows || d.Volume.VolumeID != of.VolumeID)
		if abandons && gaveVolume(all, b.Undoes.Point, of) {
			next = b.Undoes.Point
		}
	}
	return history, undo
}

// current returns the backups without those that Request.After skips for a subject.
func (c Catalog) current(r Request, s loss.Subject) []Backup {
	records := c.Records()
	return slices.DeleteFunc(c.backups(), func(b Backup) bool {
		return !r.named() && !b.undo() && r.After.Abandoned(s, b.Point, records)
	})
}

// gaveVolume says that a claim's volume may come from the restore of a point: its PersistentVolume is the same as
// there, and has another volume at Scaleway.
func gaveVolume(all []Backup, point string, of store.PointVolume) bool {
	return slices.ContainsFunc(all, func(b Backup) bool {
		return b.ID == point && slices.ContainsFunc(b.Volumes, func(v store.PointVolume) bool {
			return v.Volume == of.Volume && v.VolumeID != of.VolumeID
		})
	})
}

// Claims chooses one backup for claims whose data is replaced together. It does not guess between a claim's present
// volume and an earlier one.
func (c Catalog) Claims(r Request, claims []store.PointVolume) (b Backup, err error) {
	list := advice.Sayf("check the names; `%s` lists the restore points", advice.Bastide("backup", "list", advice.Env))
	if r.Replica { // a local point may have the damage
		c.Points = nil
		list = advice.Sayf("`%s` lists the off-site copies",
			advice.Bastide("backup", "list", advice.Env, "--from", "replica"))
	}
	if _, found := c.find(r, func(Backup) bool { return true }); !found && r.named() {
		return b, c.missing(r, list)
	}
	for _, of := range claims {
		d := c.Claim(r, of)
		why := ""
		switch {
		case !d.State.Usable():
			why = d.Lack(d.Why)
		case r.named() && d.Backup.ID != r.Point:
			why = "the point " + r.Point + " lacks " + of.Claim + "; --point " + d.Backup.ID + " has it"
		case r.Point == "" && r.Before.IsZero() && d.Earlier != nil:
			return b, outcome.Refuse(notRestored, of.Claim+
				" was recreated, so its newest restore point may contain an empty volume",
				"add --point "+d.Earlier.Backup.ID+" for its earlier volume, or --point "+d.Backup.ID+" for the new one")
		case b.ID != "" && b.ID != d.Backup.ID:
			why = "the newest data of these claims is in two restore points, " +
				b.ID + " and " + d.Backup.ID + "; name one with --point"
		}
		if why != "" {
			return Backup{}, outcome.Refuse(notRestored, why, list)
		}
		b = d.Backup
	}
	return b, nil
}
