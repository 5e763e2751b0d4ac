//go:build tools

// Package helm pins Helm's command line, with which tests install charts as a user would.
// It is never compiled: the import keeps what ../build.sh builds in go.mod.
package helm

import _ "helm.sh/helm/v4/cmd/helm"
