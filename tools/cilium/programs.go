//go:build tools

// Package cilium pins Cilium's programs, for real nodes of the simulated region.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package cilium

import (
	_ "github.com/cilium/cilium/cilium-dbg"
	_ "github.com/cilium/cilium/cilium-health/responder"
	_ "github.com/cilium/cilium/daemon"
	_ "github.com/cilium/cilium/operator"
	_ "github.com/cilium/cilium/plugins/cilium-cni"
	_ "github.com/cilium/cilium/tools/sysctlfix"
)
