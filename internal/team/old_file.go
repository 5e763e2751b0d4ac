package team

import (
	"slices"

	"bastide/internal/estate"
)

// isOld reports whether a file was applied once, and another one after it.
func (r record) isOld(e *estate.Estate) bool {
	i := slices.Index(r.Files, e.Digest)
	return i >= 0 && i < len(r.Files)-1
}

// FileIsOld reports that for the file of this run. The team may be nil.
func (t *Layer) FileIsOld() bool { return t != nil && t.Memory.current().isOld(t.Memory.Estate) }

// Unmentioned returns what the file takes from its base without a mention, and the estate may not have yet. An earlier
// release applied such files, and the estate then has all of it.
func (m *Memory) Unmentioned() []estate.Inherited {
	all := estate.Unmentioned(m.Estate)
	if len(all) == 0 || slices.Contains(m.current().Files, m.Estate.Digest) {
		return nil
	}
	return all
}
