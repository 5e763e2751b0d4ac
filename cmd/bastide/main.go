// On a Mac, the Keychain's authorities are trusted even if SSL_CERT_FILE is set for other programs.
//go:debug x509sslcertoverrideplatform=0

// Command bastide creates, runs and destroys Kubernetes clusters on Talos Linux at
// Scaleway, and rehearses all of it offline.
package main

import (
	"os"

	"bastide"
	"bastide/docs"
	"bastide/internal/cli"
	_ "bastide/internal/cli/garbage" // paces the garbage collector before other packages start
)

func main() {
	supplyRoots()
	cli.Manual = cli.Documents{Pages: docs.Pages, Changelog: bastide.Changelog}
	os.Exit(cli.Process())
}
