package rescue

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// Wish is what the user's flags ask for one server.
type Wish struct {
	Again    bool     // write the disk although it has Talos
	Position int      // of the disk for Talos, instead of the file's choice; 0 for none
	Erase    []string // IDs of disks whose data may go
}

// fits reports whether a disk could have Talos. The lsblk of Ubuntu 20.04 has underscores for a model's spaces.
func (d Disk) fits(rule estate.MetalDisk) bool {
	model := func(text string) string { return strings.Join(strings.Fields(strings.ReplaceAll(text, "_", " ")), " ") }
	return estate.Size(d.Size) >= rule.MinSize &&
		(rule.Transport == "" || strings.EqualFold(rule.Transport, d.Transport)) &&
		(rule.Model == "" || model(rule.Model) == model(d.Model))
}

func fitting(disks []Disk, rule estate.MetalDisk) []Disk {
	return filterDisks(disks, func(d Disk) bool { return d.fits(rule) })
}

// choose returns the only disk that matches the rule of the file.
func choose(disks []Disk, rule estate.MetalDisk) (Disk, error) {
	fit := filterDisks(fitting(disks, rule), func(d Disk) bool { return rule.Path == "" || rule.Path == d.name })
	switch {
	case len(disks) == 0:
		return Disk{}, errors.New("the server shows no disk")
	case len(fit) == 0:
		return Disk{}, fmt.Errorf("no disk matches metal.disk of the pool; the server has %s", listed(disks))
	case rule.Position > len(fit):
		return Disk{},
			fmt.Errorf("no disk has the position %d; metal.disk of the pool matches %s", rule.Position, listed(fit))
	case rule.Position > 0:
		return fit[rule.Position-1], nil
	case len(fit) > 1:
		return Disk{},
			fmt.Errorf("%d disks match metal.disk of the pool: %s; write position: 1 there for the first", len(fit), listed(fit))
	}
	return fit[0], nil
}

func listed(disks []Disk) string {
	var out []string
	for _, d := range disks {
		out = append(out, d.String())
	}
	return strings.Join(out, ", ")
}

// positionOf counts from 1. It is 0 for a disk that is not there.
func positionOf(disks []Disk, d Disk) int {
	return 1 + slices.IndexFunc(disks, func(other Disk) bool { return other.Path == d.Path })
}

// choice is what happens to the disks of a server.
type choice struct {
	target  Disk
	clear   []Disk // the target, and what might boot instead
	foreign []Disk // of these, the ones that need consent and lack it
	kept    []Disk // others with data

	before blueprint.DiskNote // for the server's tags while the disks are cleared
	after  blueprint.DiskNote // for its tags once Talos is written
}

// previousDisk finds the disk to which bastide wrote Talos, and returns the zero Disk if it cannot tell. Paths can
// change with each boot. So if the note has no ID, it takes the disk with Talos, provided that there is only one.
func previousDisk(disks []Disk, note blueprint.DiskNote, wish Wish) Disk {
	var found []Disk
	switch {
	case note.ID != "":
		found = withID(disks, note.ID)
	case note.Path != "" || wish.Again:
		found = filterDisks(disks, Disk.hasTalos)
	}
	if len(found) != 1 {
		return Disk{}
	}
	return found[0]
}

// sameRequest reports whether the file still asks for the disk that it asked for when the note was made. position is
// that of the disk which the rule chooses in this boot, or 0 if it chooses none.
func sameRequest(note blueprint.DiskNote, rule estate.MetalDisk, position int) bool {
	switch {
	case rule.Position > 0:
		return rule.Position == note.Asked
	case note.Written():
		return rule.Path == "" || rule.Path == note.Path
	}
	return note.Asked > 0 && (position == 0 || position == note.Asked)
}

// decide chooses the disk for Talos, and the disks to clear. A position in the flags comes first. Otherwise Talos stays
// on the disk that had it, unless the file has changed and asks for another.
func decide(disks []Disk, rule estate.MetalDisk, note blueprint.DiskNote, wish Wish) (c choice, err error) {
	fit := fitting(disks, rule)
	old := previousDisk(disks, note, wish)
	asked, err := choose(disks, rule)
	switch {
	case wish.Position > 0:
		moved := rule
		moved.Path, moved.Position = "", wish.Position
		c.target, err = choose(disks, moved)
	case positionOf(fit, old) > 0 && sameRequest(note, rule, positionOf(fit, asked)):
		c.target, err = old, nil
	default:
		c.target = asked
	}
	if err != nil {
		return c, err
	}
	position := positionOf(fit, c.target)
	c.after = blueprint.DiskNote{Path: cmp.Or(rule.Path, asked.name, c.target.name),
		Asked: cmp.Or(rule.Position, positionOf(fit, asked), position),
		ID:    c.target.ID, Position: position, Of: len(fit)}
	c.before = c.after
	if old.Path != "" && old.Path != c.target.Path { // the old disk is remembered until it is empty
		c.before = note
		c.before.ID = old.ID
	}
	c.before.Path = blueprint.DiskWriting
	c.before.Blank = note.Installed
	for _, d := range disks {
		agreed := note.Installed || slices.Contains(wish.Erase, d.label())
		switch {
		case d.Path == c.target.Path || d.hasTalos() || d.sharesRAID(c.target) || (agreed && d.hasData()):
			c.clear = append(c.clear, d)
			own := d.Path == old.Path && (wish.Again || d.hasTalos())
			if d.hasData() && !own && !agreed {
				c.foreign = append(c.foreign, d)
			}
		case d.hasData():
			c.kept = append(c.kept, d)
		}
	}
	return c, nil
}
