package team

// FileIsOld reports whether another file was applied after this one. The team may be nil.
func (t *Layer) FileIsOld() bool { return t != nil && t.Memory.fileIsOld() }
