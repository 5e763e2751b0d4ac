package node

import "k8s.io/apimachinery/pkg/util/version"

// bootOn lets the firmware of a server choose the system. An upgrade or a rollback stores its choice in an EFI
// variable, which another server lacks. systemd-boot then takes the highest version, and of two equal ones the entry
// whose name has no suffix.
func (d *disk) bootOn(server string) error {
	if d.ChosenBy == server {
		return nil
	}
	if d.ChosenBy != "" && d.Previous != nil && d.Previous.sortsBefore(d.Boot) {
		d.Boot, d.Previous = d.Previous, d.Boot
	}
	d.ChosenBy = server
	return d.save()
}

// addEntry makes a system the next boot, and keeps one other entry. The installer of Talos 1.13 keeps the entry that
// would have booted next. That of 1.14 keeps the running one, but can tell the two apart only after a boot through
// the firmware. Both choose the new entry's name before they delete anything.
func (d *disk) addEntry(next *installed) error {
	for _, old := range []*installed{d.Boot, d.Previous} {
		if old != nil && old.Version == next.Version {
			next.Suffix = max(next.Suffix, old.Suffix+1)
		}
	}
	knowsRunning := documents(next.Version) && !d.kexec
	if !knowsRunning || d.Previous != d.running {
		d.Previous = d.Boot
	}
	d.Boot = next
	return d.save()
}

func (i installed) sortsBefore(other *installed) bool {
	if i.Version == other.Version {
		return i.Suffix == 0 || (other.Suffix != 0 && i.Suffix > other.Suffix)
	}
	own, err := version.ParseSemantic(i.Version)
	if err != nil {
		return false
	}
	order, _ := own.Compare(other.Version) // a tag that is no version keeps its place
	return order > 0
}
