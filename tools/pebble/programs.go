//go:build tools

// Package pebble pins Let's Encrypt's test server, which gives certificates to real nodes of the simulated region.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package pebble

import _ "github.com/letsencrypt/pebble/v2/cmd/pebble"
