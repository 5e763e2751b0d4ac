package vault

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Generations stand for the secrets that a bundle shows: first those in use, which change when a whole rotation ends,
// and during that rotation the next ones too. They are no secret. The bundle may be nil.
func (b *Bundle) Generations() []string {
	if b == nil {
		return nil
	}
	finished := len(b.rotation.Retired.Keys)
	if b.Stage() == IssueData || b.Stage() == FinishData { // the present rotation has retired its key already
		finished--
	}
	out := []string{ShortDigest(b.machine.Cluster.ID, strconv.Itoa(finished))}
	if b.Whole() {
		out = append(out, ShortDigest(b.machine.Cluster.ID, strconv.Itoa(finished+1)))
	}
	return out
}

// bundleNote reads the header of the folder's bundle. It is empty if there is none to read.
func (f File) bundleNote() note {
	if f.Path == "" || f.issued != nil {
		return note{}
	}
	if filepath.Base(f.Path) == ValuesName {
		f.Path = filepath.Join(filepath.Dir(f.Path), FileName)
	}
	sealed, _ := f.Sealed() // to open the bundle reports the error
	if n := headerOf(sealed).note; n != nil {
		return *n
	}
	return note{}
}

// Admins are the keys to which the bundle is encrypted now, if it tells.
func (f File) Admins() Ledger { return adminRecords(f.bundleNote().Holders) }

// Former are the keys that had left, or had come back, when the bundle was written.
func (f File) Former() Ledger { return f.bundleNote().Former }

// Ledger is all that is known of the estate's keys.
func (f File) Ledger() Ledger {
	own := f.Former()
	if f.Recall == nil {
		return own
	}
	return f.Recall(own)
}

// replacing returns the file that Seal needs to replace the bundle b. It records the admins who leave with that.
func (f File) replacing(b *Bundle) File {
	ledger := f.Ledger().Retire(f.Admins(), f.ageKeys(), b)
	f.Recall = func(Ledger) Ledger { return ledger }
	return f
}

// withoutLeavers is for journals and snapshots, which an old file must neither stop nor open to a key that left.
// It also leaves out strangers.
func (f File) withoutLeavers() File {
	ledger := f.Ledger()
	barred := f.ageKeys().Where(ledger.Bars)
	if len(barred) > 0 && f.Notice != nil {
		f.Notice(LeaversError(barred).Error() + "; journals and snapshots are not encrypted to them; " + Pull)
	}
	strangers := f.Strangers()
	isBarred := func(key string) bool {
		_, is := barred.Find(ShortDigest(strings.TrimSpace(key)))
		return is || slices.Contains(strangers, key)
	}
	f.Recipients = slices.DeleteFunc(slices.Clone(f.Recipients), isBarred)
	f.Team = slices.DeleteFunc(slices.Clone(f.Team), func(p estate.Person) bool { return isBarred(p.AgeKey) })
	return f
}

// Pull is the advice for a checkout that is older than the estate.
const Pull = "your checkout may be old, so run `git pull` first"

// LeaversError lists the keys of a file that have left the estate.
type LeaversError Ledger

func (e LeaversError) Error() string {
	return "the file names keys that have left the estate: " + strings.Join(Ledger(e).Names(), ", ")
}

// Advice has the pull as its command, so that a program which follows it readmits nobody.
func (e LeaversError) Advice() advice.Advice {
	return advice.Sayf("your checkout may be old, so run `%s`, or delete these keys from the file; "+
		"only if you mean to give their rights back, run `%s`", advice.Command{"git", "pull"},
		advice.Up("--readmit", strings.Join(Ledger(e).Names(), ",")))
}

// Refusal is the error of a command that would give the keys their rights back.
func (e LeaversError) Refusal() error {
	return outcome.Refuse(e.Error(), "they would get back the rights that an earlier run took away", e.Advice())
}

// Strangers returns the unmentioned keys that the estate has never let in.
func (f File) Strangers() []string {
	if len(f.Unmentioned) == 0 {
		return nil
	}
	ledger := f.Ledger()
	return slices.DeleteFunc(slices.Clone(f.Unmentioned), func(key string) bool {
		_, known := ledger.Find(ShortDigest(strings.TrimSpace(key)))
		return known
	})
}
