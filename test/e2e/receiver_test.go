package e2e

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

// inbox is a receiver of audit logs on loopback.
type inbox struct {
	server   *httptest.Server
	changed  *sync.Cond
	requests []string // each with its Authorization and its body
}

var inboxes sync.Map // by script

// receiver start FILE serves HTTPS at $RECEIVER and writes its certificate to the file. receiver got TEXT... waits
// for one request with all these texts. receiver stop ends it.
func receiver(ts *testscript.TestScript, neg bool, args []string) {
	found, _ := inboxes.Load(ts)
	in, runs := found.(*inbox)
	switch {
	case !neg && len(args) == 2 && args[0] == "start":
		in = &inbox{changed: sync.NewCond(&sync.Mutex{})}
		in.server = httptest.NewTLSServer(in)
		inboxes.Store(ts, in)
		ts.Defer(func() { in.server.Close(); inboxes.Delete(ts) })
		ts.Setenv("RECEIVER", in.server.URL+"/events")
		ts.Check(os.WriteFile(ts.MkAbs(args[1]), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: in.server.Certificate().Raw}), 0o600))
	case !neg && runs && len(args) > 1 && args[0] == "got":
		in.await(args[1:])
	case !neg && runs && slices.Equal(args, []string{"stop"}):
		in.server.Close()
	default:
		ts.Fatalf("usage: receiver start FILE, then receiver got TEXT... or receiver stop")
	}
}

func (in *inbox) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || r.URL.Path != "/events" {
		return
	}
	in.changed.L.Lock()
	defer in.changed.L.Unlock()
	in.requests = append(in.requests, r.Header.Get("Authorization")+"\n"+string(body))
	in.changed.Broadcast()
}

func (in *inbox) await(texts []string) {
	hasAll := func(request string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(request, text) })
	}
	in.changed.L.Lock()
	defer in.changed.L.Unlock()
	for !slices.ContainsFunc(in.requests, hasAll) {
		in.changed.Wait()
	}
}
