package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

// webhook FILE serves $WEBHOOK, and adds a line for each request to the file: its method, path and body.
func webhook(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: webhook FILE")
	}
	file := ts.MkAbs(args[0])
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		before, _ := os.ReadFile(file) // a script may delete it
		body, _ := io.ReadAll(r.Body)
		err := os.WriteFile(file, fmt.Appendf(before, "%s %s %s\n", r.Method, r.URL.Path, body), 0o600)
		if err != nil || strings.HasPrefix(r.URL.Path, "/gone") {
			http.Error(w, r.URL.Path, http.StatusGone)
		}
	}))
	ts.Defer(server.Close)
	ts.Setenv("WEBHOOK", server.URL)
}
