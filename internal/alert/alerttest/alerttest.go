// Package alerttest has receivers of alerts for tests: a webhook that records, and the real Alertmanager in
// front of one.
package alerttest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"

	"bastide/internal/alert"
)

// Receiver records what a person would get.
type Receiver struct {
	URL string // for the file

	t        testing.TB
	mu       sync.Mutex
	messages []alert.Message
	more     chan struct{} // closed by the next message
}

// Webhook starts a receiver that bastide calls itself.
func Webhook(t testing.TB) *Receiver {
	r := &Receiver{t: t, more: make(chan struct{})}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.URL = server.URL
	return r
}

func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var m alert.Message
	if err := json.NewDecoder(req.Body).Decode(&m); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.messages = append(r.messages, m)
	close(r.more)
	r.more = make(chan struct{})
}

// Messages are all so far.
func (r *Receiver) Messages() []alert.Message {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.messages)
}

// Heard has a line for each alert so far, such as "firing node-down staging-w-1".
func (r *Receiver) Heard() (lines []string) {
	for _, m := range r.Messages() {
		for _, a := range m.Alerts {
			lines = append(lines, a.Status+" "+a.Labels["alertname"]+" "+a.Labels["subject"])
		}
	}
	return lines
}

// Await returns when each line was heard.
func (r *Receiver) Await(lines ...string) {
	r.t.Helper()
	for {
		r.mu.Lock()
		more := r.more
		r.mu.Unlock()
		heard := r.Heard()
		if !slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(heard, line) }) {
			return
		}
		r.t.Logf("waiting for %q, heard %q", lines, heard)
		<-more
	}
}

// Each alert is a group of its own, so a message repeats no other alert.
const configuration = `
route: {receiver: test, group_by: ["..."], group_wait: 0s, group_interval: 1s, repeat_interval: 24h}
receivers: [{name: test, webhook_configs: [{url: %q}]}]
`

var listening = regexp.MustCompile(`Listening on.* address=(127\.0\.0\.1:\d+)`)

// Alertmanager starts the real one, on loopback and without peers. The test is skipped if it is not installed.
func Alertmanager(t testing.TB) *Receiver {
	t.Helper()
	program, err := exec.LookPath("prometheus-alertmanager") // Debian's name
	if err != nil {
		program, err = exec.LookPath("alertmanager")
	}
	if err != nil {
		t.Skip("prometheus-alertmanager is not installed")
	}
	r := Webhook(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	if err := os.WriteFile(file, fmt.Appendf(nil, configuration, r.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "--config.file="+file, "--storage.path="+dir,
		"--web.listen-address=127.0.0.1:0", "--cluster.listen-address=")
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	said := ""
	for lines := bufio.NewScanner(log); lines.Scan(); said += lines.Text() + "\n" {
		if m := listening.FindStringSubmatch(lines.Text()); m != nil {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			r.URL = "http://" + m[1]
			return r
		}
	}
	t.Fatalf("Alertmanager ended:\n%s", said)
	return nil
}
