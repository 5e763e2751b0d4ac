package team

import (
	"os"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// homeKeys records the SSH keys that came from a path in an admin's home directory. It lists the keys to keep, so that
// a lost record or a failed deletion cannot protect a removed key.
type homeKeys struct {
	Keys   []string `json:"keys"`   // digests
	Admins []string `json:"admins"` // digests of the age keys of all who may own them
}

// valid returns the recorded keys, or none if one of their possible owners is no longer an admin. h may be nil.
func (h *homeKeys) valid(e *estate.Estate) []string {
	admins := adminDigests(e)
	if h == nil || slices.ContainsFunc(h.Admins, func(admin string) bool { return !slices.Contains(admins, admin) }) {
		return nil
	}
	return h.Keys
}

func adminDigests(e *estate.Estate) (digests []string) {
	for _, k := range vault.KeysOf(e) {
		if k.Use == vault.AdminKey {
			digests = append(digests, k.Digest)
		}
	}
	return digests
}

// homeEntry returns an entry of admin.sshKeys that means another key on each machine; empty if there is none.
func homeEntry(e *estate.Estate) string {
	for _, entry := range e.Admin.SSHKeys {
		if strings.HasPrefix(entry, "~") {
			return entry
		}
	}
	return ""
}

// splitKeys returns the digests of a file's SSH keys: those that are the same on every machine, and the others.
func splitKeys(e *estate.Estate) (listed, fromHome []string) {
	var entries []string
	for _, p := range e.People {
		entries = append(entries, p.PublicKey)
	}
	for _, entry := range e.Admin.SSHKeys {
		if !strings.HasPrefix(entry, "~") {
			content, _ := os.ReadFile(e.Path(entry)) // it fails if the entry is the key itself
			entries = append(entries, entry, string(content))
		}
	}
	words := strings.Fields(strings.Join(entries, " "))
	text := strings.Join(words, " ")

	for _, key := range e.ProjectKeys() {
		if strings.Contains(text, key) {
			listed = append(listed, vault.ShortDigest(key))
		} else {
			fromHome = append(fromHome, vault.ShortDigest(key))
		}
	}
	return listed, fromHome
}

// mayBeShared reports whether a key that is not in the file here may be in it on a colleague's machine.
func (m *Memory) mayBeShared(file vault.File, s plan.Stray) bool {
	key, _ := s.Spec.(blueprint.SSHKey)
	if homeEntry(m.Estate) == "" || key.Disabled || file.Ledger().Bars(vault.SSHRecord(key.PublicKey)) {
		return false
	}

	if m.current().unread != nil { // a removal of a person must not wait for the record
		return len(Leaving(m.Estate, file)) == 0
	}
	if have := m.current().HomeKeys; have != nil {
		return slices.Contains(have.valid(m.Estate), vault.ShortDigest(key.PublicKey))
	}
	return m.adoptsKeys(file)
}

// adoptsKeys reports whether the registered keys count as colleagues' while there is no record of them. They do if the
// file is unchanged, or if the estate has no people and no key has ever left it.
func (m *Memory) adoptsKeys(file vault.File) bool {
	have := m.current()
	if have.HomeKeys != nil || len(Leaving(m.Estate, file)) > 0 {
		return false
	}
	if len(m.Estate.People) == 0 && len(file.Ledger().Changed()) == 0 {
		return true
	}
	return len(have.Files) > 0 && have.lastApplied().Matches(RevisionOf(m.Estate))
}

// nextHomeKeys returns the record as it is after the plan, or nil if it does not change.
func (t *Layer) nextHomeKeys() *homeKeys {
	file := t.User.Vault()
	have := t.Memory.current().HomeKeys
	switch {
	case homeEntry(t.Estate) == "" && have != nil:
		return &homeKeys{}
	case homeEntry(t.Estate) == "", t.Inventory.KeysUnreadable && t.Memory.adoptsKeys(file):
		return nil
	}

	listed, own := splitKeys(t.Estate)
	keys := slices.Concat(have.valid(t.Estate), t.sharedKeys)
	if file.Keeps(t.bundle) { // the user stays an admin
		keys = append(keys, own...)
	}

	keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(listed, key) })
	slices.Sort(keys)
	return &homeKeys{Keys: slices.Compact(keys), Admins: adminDigests(t.Estate)}
}

// ListsHomeKey reports whether the file now lists a key that is recorded as one from a home directory. Until that is
// recorded, its removal from the file would not delete it. The team may be nil.
func (t *Layer) ListsHomeKey() bool {
	if t == nil || homeEntry(t.Estate) == "" {
		return false
	}

	listed, _ := splitKeys(t.Estate)
	recorded := t.Memory.current().HomeKeys.valid(t.Estate)
	return slices.ContainsFunc(recorded, func(key string) bool { return slices.Contains(listed, key) })
}
