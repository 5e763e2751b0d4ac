//go:build !linux

package snapshot

import "os"

// Scratch is an empty file for a snapshot. Only its user can open it, and it has no name any more,
// so nothing stays if bastide is killed.
func Scratch() (*os.File, error) {
	f, err := os.CreateTemp("", "bastide-etcd-*")
	if err != nil {
		return nil, err
	}
	return f, os.Remove(f.Name())
}
