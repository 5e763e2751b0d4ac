//go:build !linux

package storage

import "errors"

// kernel mounts nothing, because real nodes need Linux.
type kernel struct{}

func (kernel) bind(string, string, bool) error { return errors.ErrUnsupported }
func (kernel) unmount(string) error            { return errors.ErrUnsupported }
func (kernel) mounted(string) bool             { return false }
