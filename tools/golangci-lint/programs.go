//go:build tools

// Package golangcilint pins the linter that `make check` runs.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package golangcilint

import _ "github.com/golangci/golangci-lint/v2/cmd/golangci-lint"
