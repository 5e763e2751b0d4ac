package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/sim"
)

// providerVariable names the environment variable with the path of Scaleway's official provider.
const providerVariable = "BASTIDE_TOFU_PROVIDER"

// provider lets tofu install the official provider without a network, and leads it into the region
// that runs in a folder: stage/region after stage.
func provider(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: provider REGION-DIR")
	}
	access, err := sim.ReadAccess(ts.MkAbs(args[0]))
	ts.Check(err)
	for _, kv := range access.Shell() {
		if k, v, set := strings.Cut(kv, "="); set {
			ts.Setenv(k, v)
		}
	}
	mirror, config := ts.MkAbs(".providers"), ts.MkAbs(".tofurc")
	// A mirror needs a version, and the binary does not say its own.
	dir := filepath.Join(mirror, "registry.opentofu.org/scaleway/scaleway/2.999.0", runtime.GOOS+"_"+runtime.GOARCH)
	ts.Check(os.MkdirAll(dir, 0o700))
	ts.Check(os.Symlink(os.Getenv(providerVariable), filepath.Join(dir, "terraform-provider-scaleway")))
	ts.Check(os.WriteFile(config, fmt.Appendf(nil, "provider_installation {\n  filesystem_mirror { path = %q }\n}\n", mirror), 0o600))
	ts.Setenv("TF_CLI_CONFIG_FILE", config)
	ts.Setenv("TF_CLI_ARGS", "-no-color")
	ts.Setenv("TF_INPUT", "0")
	ts.Setenv("PLUGIN_UNIX_SOCKET_DIR", os.TempDir()) // a script's own folder is too long for a socket's name
}
