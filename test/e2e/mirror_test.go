package e2e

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
	"bastide/internal/rehearsal/supply"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

// mirror leaves a script with nothing but the binary. A mirror stands in for the releases of Kubernetes and
// for all repositories of charts. "mirror charts" changes only the latter. The charts are those in the script's
// folder published. Without that folder the mirror forbids them, as a company's proxy would.
func mirror(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) > 1 || len(args) == 1 && args[0] != "charts" {
		ts.Fatalf("usage: mirror [charts]")
	}
	tools, paths := ts.Getenv("BASTIDE_TOOLS"), http.NewServeMux()
	published := &charts.Server{Folders: []string{ts.MkAbs("published")}, Watch: unwatched{fault.NewEngine(clock.New(1))}}
	paths.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(published.Folders[0]); err != nil {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		published.ServeHTTP(w, r)
	})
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
	ts.Setenv(source.Variable, server.URL)
	if len(args) == 1 {
		return
	}
	ts.Setenv(supply.Variable, server.URL+"/release")
	ts.Setenv("BASTIDE_TOOLS", "")
	ts.Setenv("PATH", filepath.Join(ts.Getenv("WORK"), ".bin"))
}

type unwatched struct{ faults *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.faults }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }
