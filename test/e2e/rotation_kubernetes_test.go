//go:build soak

package e2e

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"

	admission "k8s.io/api/admission/v1"

	"bastide/internal/vault"
)

const killingWebhook = `apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: killer}
webhooks:
  - name: killer.example.org
    clientConfig: {url: %q, caBundle: %s}
    rules: [{operations: [CREATE, UPDATE, DELETE], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"]}]
    matchConditions: [{name: admin, expression: "request.userInfo.username == 'admin' && !request.dryRun"}]
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
`

// killer is a webhook that kills a process at each change of an object that it has not seen yet. The region's own rules
// do not count the calls of Kubernetes.
type killer struct {
	mu      sync.Mutex
	process *os.Process // nil once it is killed
	at      []string
	seen    map[string]bool
}

func (k *killer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admission.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "no review", http.StatusBadRequest)
		return
	}
	call, name := review.Request, review.Request.Name
	clients := call.Resource.Resource == "secrets" && call.Namespace == "default" && name != "kept" && name != "robot"
	if clients || call.Resource.Resource == "pods" { // they are many, and new ones keep coming
		name = "*"
	}
	where := fmt.Sprintf("%s %s %s/%s", call.Operation, call.Resource.Resource, call.Namespace, name)
	k.mu.Lock()
	if k.process != nil && !k.seen[where] && (!clients || call.Operation != admission.Create) {
		_ = k.process.Kill()
		k.process = nil
		k.seen[where] = true
		k.at = append(k.at, where)
	}
	k.mu.Unlock()
	review.Request, review.Response = nil, &admission.AdmissionResponse{UID: call.UID, Allowed: true}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(review)
}

func (k *killer) aim(p *os.Process) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.process = p
}

// The rotation is killed at its first change of each object, also while it writes Secrets again with the new key.
func TestKilledWhileARotationChangesKubernetes(t *testing.T) {
	t.Parallel()
	l := newRotationTest(t, "simulated", "count: 3", "count: 1")
	k := &killer{seen: map[string]bool{}}
	hook := httptest.NewTLSServer(k)
	defer hook.Close()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: hook.Certificate().Raw})
	succeeds(t, os.WriteFile(l.dir+"/killer.yaml", fmt.Appendf(nil, killingWebhook, hook.URL, base64.StdEncoding.EncodeToString(authority)), 0o600))
	l.kubectl("create", "-f", l.dir+"/killer.yaml")
	end := l.startWriter()
	for b := l.open(); b.Stage() != vault.Settled || len(b.RetiredKeys()) == 0; b = l.open() {
		var said bytes.Buffer
		cmd := l.Command(t.Context(), "secrets", "rotate", l.Stage.Env, "--yes")
		cmd.Stdout, cmd.Stderr = &said, &said
		succeeds(t, cmd.Start())
		k.aim(cmd.Process)
		err := cmd.Wait()
		k.aim(nil)
		if status, _ := cmd.ProcessState.Sys().(syscall.WaitStatus); err != nil && !status.Signaled() {
			t.Fatalf("after the kills at %q: %v\n%s", k.at, err, &said)
		}
		t.Logf("%d kills, the stage is %q", len(k.at), l.open().Stage())
	}
	end()
	t.Log(strings.Join(k.at, "\n"))
	if !k.seen["UPDATE secrets default/*"] {
		t.Error("no kill came while the client's Secrets were written again")
	}
	l.bastide(0, "up", l.Stage.Env, "--yes")
	l.checkOnlyNewCredentialsWork()
}
