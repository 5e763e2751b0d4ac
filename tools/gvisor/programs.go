//go:build tools

// Package gvisor pins gVisor, for real nodes of the simulated region. Debian 12's runsc has no shim for
// containerd, and takes each network namespace of a recent kernel for the host's.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package gvisor

import (
	_ "gvisor.dev/gvisor/runsc"
	_ "gvisor.dev/gvisor/shim"
)
