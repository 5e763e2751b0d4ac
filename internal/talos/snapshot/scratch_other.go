//go:build !linux

package snapshot

import "os"

func defaultScratch() (*os.File, error) { return unnamedFile(os.TempDir()) }
