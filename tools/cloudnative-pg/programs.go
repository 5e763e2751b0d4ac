//go:build tools

// Package cloudnativepg pins the operator of PostgreSQL that a test runs on real nodes.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package cloudnativepg

import _ "github.com/cloudnative-pg/cloudnative-pg/cmd/manager"
