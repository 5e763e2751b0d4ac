package vault

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// KeyUse is what a key gives.
type KeyUse string

// The uses of keys.
const (
	AdminKey  KeyUse = "admin"  // an age key that opens the secrets bundle
	MemberKey KeyUse = "member" // an age key that gets credentials
	SSHKey    KeyUse = "ssh"
)

// KeyState is what was taken from a key. It is empty for a key that has its rights.
type KeyState string

// The states sort from the mildest to the strictest.
const (
	Demoted KeyState = "demoted" // it was an admin's, and its owner stays in another role
	Removed KeyState = "removed"
)

// KeyRecord is what an estate remembers of one public key.
type KeyRecord struct {
	Digest string   `json:"digest"`
	Name   string   `json:"name"`
	Use    KeyUse   `json:"use"`
	State  KeyState `json:"state,omitempty"`
	// Version counts the changes of State, so that two copies of a ledger can be merged without a clock.
	Version int `json:"version,omitempty"`
	// Knows are the generations of secrets that the key could read before it left; see Bundle.Generations.
	Knows []string `json:"knows,omitempty"`
}

// Ledger lists the keys that an estate has and had. One copy is in the estate's bucket. The header of the secrets
// bundle has another, which travels with git. Either can be old or lost, so they are merged before use. No method
// changes its receiver.
type Ledger []KeyRecord

// KeysOf lists the keys that a file names.
func KeysOf(e *estate.Estate) Ledger {
	keys := File{Recipients: e.Recipients(), Team: e.People}.ageKeys()
	for _, key := range e.ProjectKeys() {
		k := SSHRecord(key)
		if i := slices.IndexFunc(e.People, func(p estate.Person) bool { return p.PublicKey == key }); i >= 0 {
			k.Name = e.People[i].Name
		}
		keys = append(keys, k)
	}
	return keys
}

// SSHRecord is the record of an SSH key that belongs to no person. Its name ends as that of the key at Scaleway.
func SSHRecord(publicKey string) KeyRecord {
	digest := ShortDigest(publicKey)
	return KeyRecord{Digest: digest, Name: "ssh-key-" + digest[:8], Use: SSHKey}
}

// ageKeys lists the recipients, and then the other people.
func (f File) ageKeys() Ledger {
	keys := adminRecords(f.holders())
	for _, p := range f.Team {
		if !p.Admin() {
			keys = append(keys, memberRecord(p))
		}
	}
	return keys
}

func memberRecord(p estate.Person) KeyRecord {
	return KeyRecord{Digest: ShortDigest(strings.TrimSpace(p.AgeKey)), Name: p.Name, Use: MemberKey}
}

func adminRecords(holders []Holder) (out Ledger) {
	for _, h := range holders {
		out = append(out, KeyRecord{Digest: h.Digest, Name: h.Name, Use: AdminKey})
	}
	return out
}

// Find looks for the record of a key.
func (l Ledger) Find(digest string) (KeyRecord, bool) {
	if i := slices.IndexFunc(l, func(k KeyRecord) bool { return k.Digest == digest }); i >= 0 {
		return l[i], true
	}
	return KeyRecord{}, false
}

// Where lists the records that pass a test.
func (l Ledger) Where(test func(KeyRecord) bool) (out Ledger) {
	for _, k := range l {
		if test(k) {
			out = append(out, k)
		}
	}
	return out
}

// Names lists each name once.
func (l Ledger) Names() (names []string) {
	for _, k := range l {
		names = append(names, k.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Merge joins ledgers. Of two records of a key, the later one counts, or else the stricter one.
func (l Ledger) Merge(others ...KeyRecord) (out Ledger) {
	all := slices.Concat(l, others)
	slices.SortStableFunc(all, func(a, b KeyRecord) int {
		return cmp.Or(cmp.Compare(a.Digest, b.Digest), b.Version-a.Version, cmp.Compare(b.State, a.State),
			cmp.Compare(a.Use, b.Use))
	})
	for _, k := range all {
		if len(out) == 0 || out[len(out)-1].Digest != k.Digest {
			out = append(out, k)
		}
		kept := &out[len(out)-1]
		kept.Knows = slices.Compact(slices.Sorted(slices.Values(slices.Concat(kept.Knows, k.Knows))))
	}
	return out
}

// Changed leaves out the keys that have never left.
func (l Ledger) Changed() Ledger { return l.Where(func(k KeyRecord) bool { return k.Version > 0 }) }

// Bars says whether a key of a file would get back what was taken from it.
func (l Ledger) Bars(wanted KeyRecord) bool {
	have, _ := l.Find(wanted.Digest)
	return have.State == Removed || (have.State == Demoted && wanted.Use == AdminKey)
}

// Readmit gives keys the rights that they have in a file, and no others that they once had.
func (l Ledger) Readmit(keys Ledger) Ledger {
	for _, k := range keys.Where(l.Bars) {
		have, _ := l.Find(k.Digest)
		k.Version = have.Version + 1
		if have.Use == AdminKey && k.Use != AdminKey {
			k.Use, k.State = AdminKey, Demoted
		}
		l = l.Merge(k)
	}
	return l
}

// Retire marks the keys that had rights, and lack them in a file with the wanted keys. An admin's key knows the
// secrets of b, which may be nil.
func (l Ledger) Retire(had, wanted Ledger, b *Bundle) Ledger {
	for _, k := range had {
		switch now, stays := wanted.Find(k.Digest); {
		case !stays:
			k.State = Removed
		case k.Use == AdminKey && now.Use != AdminKey:
			k.State = Demoted
		default:
			continue
		}
		if k.Use == AdminKey {
			k.Knows = b.Generations()
		}
		have, _ := l.Find(k.Digest)
		k.Version = have.Version
		if have.Use == AdminKey { // Readmit has to know that
			k.Use = AdminKey
		}
		if have.State < k.State {
			k.Version++
		}
		l = l.Merge(k)
	}
	return l
}

// Knowing names the keys that left, and could read the secrets that are in use.
func (l Ledger) Knowing(b *Bundle) []string {
	return l.Where(func(k KeyRecord) bool {
		return k.State != "" && slices.Contains(k.Knows, b.Generations()[0])
	}).Names()
}
