//go:build !linux

package garbage

// preferHugePages does nothing, because only Linux takes that advice.
func preferHugePages() {}
