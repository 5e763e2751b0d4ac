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

// FileWasAppliedLast reports whether the file of this run is the last one that the estate remembers.
func (m *Memory) FileWasAppliedLast() bool {
	files := m.current().Files
	return len(files) > 0 && files[len(files)-1] == m.Estate.Digest
}

// MayHaveInherited reports whether the last file may have been applied by a release that let it inherit without a
// mention. That is also so if the record is lost, or cannot be read.
func (m *Memory) MayHaveInherited() bool {
	have := m.current()
	return have.unread != nil || have.lost != "" || (len(have.Files) > 0 && !have.Mentions)
}
