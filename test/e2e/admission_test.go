package e2e

import (
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/rogpeppe/go-internal/testscript"
)

// admission FILE serves an admission webhook that allows everything at $ADMISSION, with the caBundle $ADMISSION_CA. It
// adds a line to the file for each connection, and one such as "CREATE pods web" for each review.
func admissionWebhook(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: admission FILE")
	}
	file := ts.MkAbs(args[0])
	record := func(line string) {
		if f, err := os.OpenFile(file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err == nil { // a script may delete it
			_, _ = fmt.Fprintln(f, line)
			_ = f.Close()
		}
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var review struct {
			Request struct {
				UID, Operation, Name string
				Resource             struct{ Resource string }
			}
		}
		_ = json.NewDecoder(r.Body).Decode(&review) // any other call gets a line too
		asked := review.Request
		record(asked.Operation + " " + asked.Resource.Resource + " " + asked.Name)
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": {"uid": %q, "allowed": true}}`, asked.UID)
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			record("connection")
		}
	}
	server.StartTLS()
	ts.Defer(server.Close)
	ts.Setenv("ADMISSION", server.URL)
	ts.Setenv("ADMISSION_CA", base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
}
