//go:build soak

package relay

import (
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"bastide/internal/sim/program"
)

// The real kubectl sends its input to a pod's cat, and gets it back. Simulated nodes run no pods, so a stub plays this one.
func TestKubectlExec(t *testing.T) {
	objects := map[string]string{
		"/api":                               `{"kind": "APIVersions", "versions": ["v1"]}`,
		"/apis":                              `{"kind": "APIGroupList"}`,
		"/api/v1":                            `{"kind": "APIResourceList", "groupVersion": "v1", "resources": [{"name": "pods", "kind": "Pod", "namespaced": true}]}`,
		"/api/v1/namespaces/default/pods/db": `{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db", "namespace": "default"}, "spec": {"containers": [{"name": "c"}]}}`,
	}
	const stdin, stdout, result, closed = 0, 1, 3, 255 // the channels of the protocol
	s := start(t, func(w http.ResponseWriter, r *http.Request) {
		if !websocket.IsWebSocketUpgrade(r) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, objects[r.URL.Path])
			return
		}
		c, err := (&websocket.Upgrader{Subprotocols: []string{"v5.channel.k8s.io"}}).Upgrade(w, r, nil)
		if err != nil {
			return
		}
		defer func() { _ = c.Close() }()
		for _, m, err := c.ReadMessage(); err == nil; _, m, err = c.ReadMessage() {
			switch m[0] {
			case stdin:
				m[0] = stdout
				_ = c.WriteMessage(websocket.BinaryMessage, m)
			case closed:
				_ = c.WriteMessage(websocket.BinaryMessage, append([]byte{result}, `{"status": "Success"}`...))
				_ = c.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
			}
		}
	})
	text, err := s.keys.Kubeconfig([]byte(ownKubeconfig), s.address)
	must(t, err)
	home := t.TempDir()
	path, err := Folder(home).Write("kubeconfig", text)
	must(t, err)
	input := strings.Repeat("a line of a dump\n", 1<<16)
	cmd := exec.CommandContext(t.Context(), program.Need(t, "kubectl"), "exec", "-i", "db", "--", "cat")
	cmd.Env = []string{"KUBECONFIG=" + path, "HOME=" + home}
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != input {
		t.Errorf("%v, and %d of %d bytes: %.300s", err, len(out), len(input), out)
	}
}
