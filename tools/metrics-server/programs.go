//go:build tools

// Package metricsserver pins the program of the chart that init names, for virtual machines of the simulated region.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package metricsserver

import _ "sigs.k8s.io/metrics-server/cmd/metrics-server"
