//go:build tools

// Package sbom pins the program that lists the modules in a released binary.
// It is never compiled: the imports keep what ../build.sh builds in go.mod.
package sbom

import _ "github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod"
