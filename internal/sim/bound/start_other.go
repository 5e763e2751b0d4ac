//go:build !linux

package bound

import "os/exec"

// Start starts a process. Only Linux can end it with this one. On other systems a killed
// simulator leaves its children behind.
func Start(cmd *exec.Cmd) error { return cmd.Start() }

// StartServer is Start. Only Linux can let the timers of a program fire late.
func StartServer(cmd *exec.Cmd) error { return Start(cmd) }
