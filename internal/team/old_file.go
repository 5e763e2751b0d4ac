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

// FileWasApplied reports whether the estate remembers the file of this run.
func (m *Memory) FileWasApplied() bool { return slices.Contains(m.current().Files, m.Estate.Digest) }

// MayHaveInherited reports whether the last file was applied by a release that let it inherit without a mention.
func (m *Memory) MayHaveInherited() bool {
	have := m.current()
	return len(have.Files) > 0 && !have.Mentions
}
