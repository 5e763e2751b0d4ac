//go:build !linux

package main

import (
	"os"
	"time"
)

// peak is unknown: other systems use other units.
func peak(*os.ProcessState) int64 { return 0 }

// ownCPU is unknown on other systems.
func ownCPU(int) time.Duration { return 0 }

// treeCPU is unknown on other systems.
func treeCPU(int) time.Duration { return 0 }

// suspend does nothing on other systems, where the descendants of a process are unknown.
func suspend(int) (resume func()) { return func() {} }
