// Command bastide creates, runs and destroys Kubernetes clusters on Talos Linux at
// Scaleway, and rehearses all of it offline.
package main

import (
	"os"

	"bastide/internal/cli"
)

func main() {
	supplyRoots()
	os.Exit(cli.Process())
}
