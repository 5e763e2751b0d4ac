//go:build tools

// Package machined pins Talos' own process 1, which real nodes of the simulated region run, and its installer.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package machined

import (
	_ "github.com/siderolabs/talos/cmd/installer"
	_ "github.com/siderolabs/talos/internal/app/init"
	_ "github.com/siderolabs/talos/internal/app/machined"
)
