package main

import (
	"os"
	"syscall"
)

// peak is the peak resident memory of an ended process, in bytes.
func peak(s *os.ProcessState) int64 {
	if usage, ok := s.SysUsage().(*syscall.Rusage); ok {
		return usage.Maxrss << 10
	}
	return 0
}
