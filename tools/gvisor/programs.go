//go:build tools

// Package gvisor pins gVisor's shim for containerd, which Debian's package runsc lacks.
// It is never compiled: the import keeps what ../build.sh builds in go.mod.
package gvisor

import _ "gvisor.dev/gvisor/shim"
