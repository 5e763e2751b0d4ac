package stories

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/addons/source"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
	"bastide/internal/supply"
)

// mirror leaves a script with nothing but the binary. A mirror stands in for the releases of Kubernetes and
// for all repositories of charts.
func mirror(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: mirror")
	}
	tools, paths := ts.Getenv("BASTIDE_TOOLS"), http.NewServeMux()
	paths.Handle("/", &charts.Server{Folders: []string{filepath.Join(tools, "charts")}, Watch: unwatched{fault.NewEngine(clock.New(1))}})
	paths.HandleFunc("/release/{version}/bin/linux/"+runtime.GOARCH+"/{file}", func(w http.ResponseWriter, r *http.Request) {
		name, checksum := strings.CutSuffix(r.PathValue("file"), ".sha256")
		if r.PathValue("version") == "v1.36.9" { // a release that does not exist
			http.NotFound(w, r)
		} else if !checksum {
			http.ServeFile(w, r, filepath.Join(tools, name))
		} else if text, err := os.ReadFile(filepath.Join(tools, name)); err == nil {
			fmt.Fprintf(w, "%x", sha256.Sum256(text))
		}
	})
	server := httptest.NewServer(paths)
	ts.Defer(server.Close)
	ts.Setenv(supply.Variable, server.URL+"/release")
	ts.Setenv(source.Variable, server.URL)
	ts.Setenv("BASTIDE_TOOLS", "")
	ts.Setenv("PATH", filepath.Join(ts.Getenv("WORK"), ".bin"))
}

type unwatched struct{ faults *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.faults }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }
